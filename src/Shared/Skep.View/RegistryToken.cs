using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Docker.Json;

namespace Skep.View;

/// <summary>Reads when registry credentials end. Those of cloud providers live for hours or days, and some say it.</summary>
public static class RegistryToken
{
    /// <summary>The end of a password or identity token; null if it does not say it.</summary>
    public static DateTimeOffset? EndOf(string token)
    {
        ArgumentNullException.ThrowIfNull(token);
        var parts = token.Split('.');
        // A JSON Web Token has its contents in the middle. Amazon's tokens are an object in Base64.
        var (contents, name) = parts.Length == 3 ? (parts[1], "exp") : (token, "expiration");
        try
        {
            return (JsonNode.Parse(Decode(contents)) as JsonObject)?[name]?.GetValue<long>() is { } seconds ? DateTimeOffset.FromUnixTimeSeconds(seconds) : null;
        }
        catch (Exception e) when (e is FormatException or JsonException or InvalidOperationException or ArgumentOutOfRangeException)
        {
            return null;
        }
    }

    /// <summary>The end of what the header X-Registry-Auth holds, which services keep; null if it does not say it.</summary>
    public static DateTimeOffset? EndOfHeader(string header)
    {
        ArgumentNullException.ThrowIfNull(header);
        try
        {
            return JsonSerializer.Deserialize(Decode(header), GoJson.TypeOf<Types.AuthConfig>()) is { } credentials ? EndOf(credentials.IdentityToken.Length > 0 ? credentials.IdentityToken : credentials.Password) : null;
        }
        catch (Exception e) when (e is FormatException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Reads either kind of Base64.</summary>
    private static byte[] Decode(string text)
    {
        var padded = text.TrimEnd('=').Replace('-', '+').Replace('_', '/');
        return Convert.FromBase64String(padded.PadRight((padded.Length + 3) / 4 * 4, '='));
    }
}
