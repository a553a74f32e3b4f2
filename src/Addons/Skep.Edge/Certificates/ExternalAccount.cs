using System.Buffers.Text;

namespace Skep.Edge.Certificates;

/// <summary>The credentials of an external account binding (EAB), which CAs such as ZeroSSL give their customers.</summary>
public sealed class ExternalAccount(string keyId, byte[] macKey)
{
    public string KeyId => keyId;

    internal byte[] MacKey => macKey;

    internal string KeyText => Base64Url.EncodeToString(macKey);

    /// <param name="key">In base64url or base64.</param>
    /// <exception cref="CommandException">The key is not valid.</exception>
    public static ExternalAccount Parse(string keyId, string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var text = key.Trim().Replace('+', '-').Replace('/', '_').TrimEnd('=');
        return text.Length > 0 && !text.Any(char.IsWhiteSpace) && Base64Url.IsValid(text)
            ? new(keyId, Base64Url.DecodeFromChars(text))
            : throw new CommandException("the EAB key file must hold only the HMAC key, in base64");
    }

    /// <summary>Refuses a CA that needs a binding which is not given. One that cannot be reached from here passes.</summary>
    /// <exception cref="CommandException">The binding is missing.</exception>
    public static async Task RequireIfNeededAsync(Uri directory, CancellationToken cancellation)
    {
        using var http = AcmeLink.NewHttpClient();
        http.Timeout = TimeSpan.FromSeconds(5);
        try
        {
            if ((await AcmeClient.ReadDirectoryAsync(http, directory, cancellation)).Meta?.ExternalAccountRequired == true)
                throw new CommandException(Missing(directory));
        }
        catch (Exception e) when (e is AcmeException or HttpRequestException || (e is TaskCanceledException && !cancellation.IsCancellationRequested))
        {
            // The controller reports what it finds.
        }
    }

    internal static string Missing(Uri directory) =>
        $"{directory.Host} requires an external account binding: specify --eab-key-id and --eab-key-file";
}
