using System.Text.RegularExpressions;

namespace Skep.Planning.Starting;

/// <summary>Hides the passwords in a health check's command or output, which may end up in a pipeline's log.</summary>
public static partial class HealthCheckText
{
    private const string Hidden = "***";
    private const string SecretName = @"\w*(pass|pwd|secret|token|key|auth)\w*";

    /// <param name="environment">The project's variables, each as NAME=VALUE.</param>
    public static string Redact(string text, IEnumerable<string> environment)
    {
        var secrets = environment.Select(variable => variable.Split('=', 2))
            .Where(pair => pair is [var name, { Length: > 3 }] && Variable().IsMatch(name))
            .Select(pair => pair[1]).OrderByDescending(value => value.Length);
        text = secrets.Aggregate(text, (rest, secret) => rest.Replace(secret, Hidden, StringComparison.Ordinal));
        return Argument().Replace(UrlPassword().Replace(text, Hidden), "${before}" + Hidden);
    }

    [GeneratedRegex(SecretName, RegexOptions.IgnoreCase)]
    private static partial Regex Variable();

    [GeneratedRegex(@"(?<=://[^/\s:]*:)\S+(?=@)")]
    private static partial Regex UrlPassword();

    /// <summary>After -p, a number is a port.</summary>
    [GeneratedRegex("""(?<before>\s-[aw]\s+|\s-p(?!\s*\d{2,5}(\s|$))\s*|\s(-u|--user)[ =]?\S+?:|--[\w-]*(pass|token|secret|key)\w*\s+|"""
        + $"""{SecretName}[=:]\s*(bearer |basic )?|\sauth\s+)("[^"]*"|'[^']*'|[^\s"'&]+)""", RegexOptions.IgnoreCase)]
    private static partial Regex Argument();
}
