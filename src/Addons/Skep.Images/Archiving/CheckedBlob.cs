using System.Security.Cryptography;

namespace Skep.Images.Archiving;

/// <summary>
/// A blob on its way into an archive. It fails at its end if it is damaged. It claims to be seekable, because a tar writer
/// takes the length only from such a stream.
/// </summary>
internal sealed class CheckedBlob(Stream content, string digest, long size) : SequentialStream(FileAccess.Read)
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private long _position;

    public override bool CanSeek => true;

    public override long Length => size;

    public override long Position
    {
        get => _position;
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await content.ReadAsync(buffer, cancellationToken);
        _hash.AppendData(buffer.Span[..read]);
        _position += read;
        if (read == 0 && buffer.Length > 0 && (_position != size || $"sha256:{Convert.ToHexStringLower(_hash.GetCurrentHash())}" != digest))
            throw new InvalidDataException($"the built-in registry's copy of {digest} is damaged");
        return read;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _hash.Dispose();
        base.Dispose(disposing);
    }
}
