using System.Buffers.Binary;

namespace Skep.Storage.Backups;

/// <summary>
/// A backup file has: the magic (7 bytes), the format (1), the length of the manifest (4), the manifest (JSON), blocks, a length of 0 (4), and the SHA-256 of
/// everything before it (32). A block has its length (4) and its bytes, which are encrypted if the manifest has a salt. Together the blocks have the length of the
/// manager's credentials (4; 0 for none), the credentials (JSON), and a state snapshot. All lengths are little endian. Magic, format and hash are the same in every
/// format, so that a newer file is not taken for a damaged one.
/// </summary>
internal static class BackupFormat
{
    public const byte Current = 1;
    public const int HeadBytes = 12;
    public const int FormatOffset = 7;
    public const int LengthBytes = 4;
    public const int HashBytes = SHA256.HashSizeInBytes;
    public const int SaltBytes = 16;

    /// <summary>The size of a block before encryption.</summary>
    public const int BlockBytes = 1 << 20;

    /// <summary>The largest stored block. A longer one means that the file is damaged.</summary>
    public const int MaxBlockBytes = BlockBytes + 1024;

    /// <summary>The largest manifest. A longer one means that the file is damaged.</summary>
    public const int MaxManifestBytes = 64 << 10;

    private const int ContextBytes = 24;

    public static ReadOnlySpan<byte> Magic => "SKEPBKP"u8;

    /// <summary>Makes the cipher for the blocks of an encrypted backup.</summary>
    public static AesGcmRecordCipher Cipher(ReadOnlySpan<byte> unlockKey, ReadOnlySpan<byte> salt)
    {
        Span<byte> key = stackalloc byte[AesGcmRecordCipher.KeyBytes];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, unlockKey, key, salt, info: "skep backup"u8);
        return new AesGcmRecordCipher(key);
    }

    /// <summary>Returns the associated data that binds a block to its manifest and its position.</summary>
    public static byte[] ContextOf(ReadOnlySpan<byte> manifest, long number)
    {
        var context = new byte[ContextBytes];
        SHA256.HashData(manifest).AsSpan(0, ContextBytes - 8).CopyTo(context);
        BinaryPrimitives.WriteInt64LittleEndian(context.AsSpan(ContextBytes - 8), number);
        return context;
    }
}
