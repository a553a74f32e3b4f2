using System.Text.RegularExpressions;

namespace Skep.Routes;

/// <summary>Names with hashes of their passwords, as htpasswd prints them: <c>ann:$2y$05$…</c>.</summary>
public static partial class PasswordHashes
{
    /// <exception cref="FormatException">A password stands there as it is, or with a hash that is not known. The message does not repeat it.</exception>
    public static IReadOnlyDictionary<string, string> Read(string text)
    {
        var users = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var user in text.Split([' ', ',', '\n', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries))
        {
            var colon = user.IndexOf(':', StringComparison.Ordinal);
            if (colon < 1 || !Hash().IsMatch(user.AsSpan(colon + 1)))
                throw new FormatException($"the password of '{(colon < 0 ? "…" : user[..colon])}' is not hashed: 'htpasswd -nB NAME' prints what to write. In a Compose file each $ of it is doubled ($$), and a shell needs single quotes around it");
            users[user[..colon]] = user[(colon + 1)..];
        }
        return users.Count > 0 ? users : throw new FormatException(
            "it lists no user: 'htpasswd -nB NAME' prints what to write");
    }

    /// <summary>bcrypt up to a cost of a few seconds, Apache's MD5, and SHA-1.</summary>
    [GeneratedRegex(@"^(\$2[aby]?\$(0[4-9]|1[0-6])\$[./A-Za-z0-9]{53}|\$(apr1|1)\$[^$]{1,8}\$[./A-Za-z0-9]{22}|\{SHA\}[A-Za-z0-9+/]{27}=)$", RegexOptions.CultureInvariant)]
    private static partial Regex Hash();
}
