using System.Collections.Concurrent;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Finds out who may log in. Hashes of passwords are slow on purpose, so each password is compared once, one after the other, and the rest of the edge notices nothing.</summary>
internal sealed class LoginCheck : IDisposable
{
    private const int MostKnown = 10_000;
    private const int MostWaiting = 100;

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly ConcurrentDictionary<string, bool> _known = new();
    private readonly SemaphoreSlim _turn = new(1);
    private int _waiting;

    /// <param name="header">The request's Authorization.</param>
    /// <returns>The user's name; null if nobody may pass with it.</returns>
    /// <exception cref="TimeoutException">Too many try at once.</exception>
    public async ValueTask<string?> FindAsync(Login login, string? header, CancellationToken cancellation)
    {
        if (Read(header) is not (var name, var password))
            return null;
        // Unknown names take as long, so that nobody can tell them apart.
        var (isUser, hash) = (login.Users.TryGetValue(name, out var own), own ?? login.Users.Values.First());
        var id = Convert.ToBase64String(HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes($"{hash}\n{password}")));
        if (!_known.TryGetValue(id, out var fits))
        {
            fits = await CompareAsync(password, hash, cancellation);
            if (_known.Count >= MostKnown)
                _known.Clear();
            _known[id] = fits;
        }
        return fits && isUser ? name : null;
    }

    public void Dispose() => _turn.Dispose();

    private async Task<bool> CompareAsync(string password, string hash, CancellationToken cancellation)
    {
        try
        {
            if (Interlocked.Increment(ref _waiting) > MostWaiting)
                throw new TimeoutException();
            await _turn.WaitAsync(cancellation);
            try
            {
                return await Task.Run(() => PasswordHash.Fits(password, hash), CancellationToken.None);
            }
            finally
            {
                _turn.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private static (string Name, string Password)? Read(string? header)
    {
        if (!AuthenticationHeaderValue.TryParse(header, out var value) || !value.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase) || value.Parameter is null)
            return null;
        var bytes = new byte[value.Parameter.Length];
        return Convert.TryFromBase64String(value.Parameter, bytes, out var length) && Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2) is [var name, var password] ? (name, password) : null;
    }
}
