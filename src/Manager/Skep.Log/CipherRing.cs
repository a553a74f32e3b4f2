namespace Skep.Log;

/// <summary>The cipher for new files, and the ciphers that older files may still need. Only the replica's thread changes them; any thread may read them.</summary>
internal sealed class CipherRing(IRecordCipher write, IReadOnlyList<IRecordCipher> older)
{
    private volatile IRecordCipher[] _ciphers = [write, .. older.Where(o => !IsSame(o, write.Scheme, write.KeyId))]; // newest first

    public IRecordCipher Write => _ciphers[0];

    /// <summary>True if a file on disk may still need another cipher than <see cref="Write"/>.</summary>
    public bool HasOlder => _ciphers.Length > 1;

    public IRecordCipher Find(byte scheme, ulong keyId, string file) =>
        Array.Find(_ciphers, c => IsSame(c, scheme, keyId))
        ?? throw new LogVersionException(
            $"{file}: encrypted with scheme {scheme}, key {keyId:x16}, which is not available; unlock with that key");

    /// <summary>Uses another cipher for new files. Files of the present ciphers stay readable.</summary>
    public void Change(IRecordCipher next) => _ciphers = [next, .. _ciphers.Where(c => !IsSame(c, next.Scheme, next.KeyId))];

    /// <summary>Removes the older ciphers. Call this when no file on disk needs them any more.</summary>
    public void ForgetOlder() => _ciphers = [Write];

    private static bool IsSame(IRecordCipher cipher, byte scheme, ulong keyId) => cipher.Scheme == scheme && cipher.KeyId == keyId;
}
