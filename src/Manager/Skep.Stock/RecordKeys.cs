using System.Buffers.Text;
using System.Security.Cryptography;
using Org.BouncyCastle.Crypto.Engines;
using Org.BouncyCastle.Crypto.Macs;
using Org.BouncyCastle.Crypto.Parameters;
using Algorithm = Skep.Wire.MaybeEncryptedRecord.Types.Algorithm;

namespace Skep.Stock;

/// <summary>Opens the records that SwarmKit stores. While a manager changes its key, some records have the old key and some the new one, so each key is tried.</summary>
internal sealed class RecordKeys(params IReadOnlyList<byte[]> keys)
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 24;
    private const int TagBytes = 16;

    /// <summary>Returns the content of a record; null if no key opens it, or it is no such record.</summary>
    public byte[]? TryOpen(ReadOnlySpan<byte> stored)
    {
        Wire.MaybeEncryptedRecord record;
        try
        {
            record = Wire.MaybeEncryptedRecord.Parser.ParseFrom(stored);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
        return record.Algorithm switch
        {
            Algorithm.None => record.Data.ToByteArray(),
            Algorithm.SecretboxSalsa20Poly1305 => keys.Select(key => OpenBox(key, record.Nonce.ToByteArray(), record.Data.Span)).FirstOrDefault(plain => plain is not null),
            Algorithm.FernetAes128Cbc => keys.Select(key => OpenFernet(key, record.Data.Span)).FirstOrDefault(plain => plain is not null),
            _ => null,
        };
    }

    /// <summary>NaCl's secretbox: a tag, then the ciphertext.</summary>
    private static byte[]? OpenBox(byte[] key, byte[] nonce, ReadOnlySpan<byte> box)
    {
        if (key.Length != KeyBytes || nonce.Length != NonceBytes || box.Length < TagBytes)
            return null;
        var (cipher, tagKey) = CipherOf(key, nonce);
        if (!CryptographicOperations.FixedTimeEquals(TagOf(tagKey, box[TagBytes..]), box[..TagBytes]))
            return null;
        var plain = new byte[box.Length - TagBytes];
        cipher.ProcessBytes(box[TagBytes..], plain);
        return plain;
    }

    /// <summary>The cipher's first 32 bytes are the key of the tag. The cipher goes on after them.</summary>
    private static (XSalsa20Engine Cipher, byte[] TagKey) CipherOf(byte[] key, byte[] nonce)
    {
        var cipher = new XSalsa20Engine();
        cipher.Init(forEncryption: true, new ParametersWithIV(new KeyParameter(key), nonce));
        var tagKey = new byte[KeyBytes];
        cipher.ProcessBytes(new byte[KeyBytes], tagKey);
        return (cipher, tagKey);
    }

    private static byte[] TagOf(byte[] tagKey, ReadOnlySpan<byte> ciphertext)
    {
        var mac = new Poly1305();
        mac.Init(new KeyParameter(tagKey));
        mac.BlockUpdate(ciphertext);
        var tag = new byte[TagBytes];
        mac.DoFinal(tag);
        return tag;
    }

    /// <summary>
    /// Fernet, which engines in FIPS mode use: base 64 of a version (1 byte), the time (8), the initial vector (16), the ciphertext and an HMAC (32). The first half of
    /// the key is for the HMAC.
    /// </summary>
    private static byte[]? OpenFernet(byte[] key, ReadOnlySpan<byte> token)
    {
        const int vectorAt = 9, textAt = 25;
        if (key.Length != KeyBytes || !Base64Url.IsValid(token))
            return null;
        var bytes = Base64Url.DecodeFromUtf8(token);
        var textEnd = bytes.Length - HMACSHA256.HashSizeInBytes;
        if (textEnd <= textAt || (textEnd - textAt) % 16 != 0 || bytes[0] != 0x80
            || !CryptographicOperations.FixedTimeEquals(HMACSHA256.HashData(key.AsSpan(0, 16), bytes.AsSpan(0, textEnd)), bytes.AsSpan(textEnd)))
            return null;
        using var aes = Aes.Create();
        aes.SetKey(key.AsSpan(16));
        try
        {
            return aes.DecryptCbc(bytes.AsSpan(textAt, textEnd - textAt), bytes.AsSpan(vectorAt, 16));
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
