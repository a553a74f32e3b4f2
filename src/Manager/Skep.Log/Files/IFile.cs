namespace Skep.Log.Files;

/// <summary>An open file. Several threads may read it at once; everything else needs one thread at a time.</summary>
public interface IFile : IDisposable
{
    string Path { get; }

    /// <summary>In bytes.</summary>
    long Length { get; }

    /// <summary>Fills the buffer from an offset on. Returns fewer bytes only at the end of the file.</summary>
    int Read(long offset, Span<byte> buffer);

    void Write(long offset, ReadOnlySpan<byte> bytes);

    void SetLength(long length);

    /// <summary>
    /// Returns when everything written so far would survive a power failure. After an exception, everything written since the last successful sync may be lost, even
    /// if a later sync succeeds. The caller must stop.
    /// </summary>
    void Sync();
}
