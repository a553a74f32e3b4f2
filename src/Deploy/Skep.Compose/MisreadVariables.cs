using System.Text.RegularExpressions;

namespace Skep.Compose;

/// <summary>Finds the values that Compose has misread in an env_file without a warning. It never quotes one.</summary>
internal static partial class MisreadVariables
{
    public static void Note(ServiceContext context)
    {
        foreach (var (name, value) in context.Service.Environment ?? new Dictionary<string, string?>())
        {
            var cause = value switch
            {
                null => null,
                _ when value.Contains('\ufffd', StringComparison.Ordinal) =>
                    "contains U+FFFD, which replaces characters that are not in UTF-8. "
                    + "If you did not write it, save its env_file as UTF-8",
                _ when VariableAfterReturn().IsMatch(value) =>
                    "includes the variables after it, whose lines end with CR alone. Save its env_file with LF or CRLF",
                _ => null,
            };
            if (cause is not null)
                context.Note($"environment.{name}", $"the value {cause}");
        }
    }

    [GeneratedRegex(@"\r[A-Za-z_][A-Za-z0-9_]*=")]
    private static partial Regex VariableAfterReturn();
}
