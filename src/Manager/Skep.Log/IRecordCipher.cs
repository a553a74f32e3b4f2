using System.Buffers;

namespace Skep.Log;

/// <summary>
/// Seals the bytes of the log and the snapshots before they go to disk, and opens them again. Each segment and snapshot file names its scheme and key, so files of
/// an old key stay readable while that key is given.
/// </summary>
public interface IRecordCipher
{
    /// <summary>The number of the sealing scheme; 0 is <see cref="PlainRecordCipher"/>.</summary>
    byte Scheme { get; }

    /// <summary>The id of the key within the scheme; 0 if the scheme has no key. Not secret.</summary>
    ulong KeyId { get; }

    /// <summary>Writes the sealed form of <paramref name="plain"/>.</summary>
    /// <param name="context">The place of the bytes (file identity and position). Bytes that were sealed for one place must not open in another.</param>
    void Seal(ReadOnlySpan<byte> plain, ReadOnlySpan<byte> context, IBufferWriter<byte> output);

    /// <summary>The inverse of <see cref="Seal"/>.</summary>
    /// <exception cref="System.Security.Cryptography.CryptographicException">The bytes were not sealed with this key for this place.</exception>
    ReadOnlyMemory<byte> Open(ReadOnlyMemory<byte> sealedBytes, ReadOnlySpan<byte> context);
}
