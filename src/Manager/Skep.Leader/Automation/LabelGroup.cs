using System.Globalization;
using Skep.Docker;
using Skep.Wire;

namespace Skep.Leader.Automation;

/// <summary>Reads the labels PREFIX.KEY of a service. What is wrong is a <see cref="FormatException"/> that names the label.</summary>
internal readonly struct LabelGroup(Annotations? annotations, string prefix)
{
    public string? this[string key] => annotations.Label(NameOf(key));

    /// <summary>Returns whether there are any labels of the group. The key "" is the prefix alone.</summary>
    public bool RequireOnly(params ReadOnlySpan<string> keys)
    {
        var any = false;
        foreach (var name in annotations?.Labels.Keys ?? [])
        {
            if (!name.StartsWith(prefix, StringComparison.Ordinal) || (name.Length > prefix.Length && name[prefix.Length] != '.'))
                continue;
            if (!keys.Contains(name[prefix.Length..].TrimStart('.')))
                throw new FormatException(
                    $"unknown label {name}: \"{prefix}.\" must be followed by one of "
                    + $"{string.Join(", ", keys.ToArray().Where(key => key.Length > 0))}");
            any = true;
        }
        return any;
    }

    public bool? Flag(string key) => this[key] is null ? null : annotations.Flag(NameOf(key)) ?? throw Wrong(key, "true or false");

    public int? Count(string key, int most) => this[key] is not { } text ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count <= most ? count : throw Wrong(key, $"a whole number up to {most}");

    public TimeSpan? Duration(string key) => this[key] is not { } text ? null
        : GoDuration.TryParse(text, out var nanoseconds, hasDays: true) ? TimeSpan.FromTicks(nanoseconds / 100) : throw Wrong(key,
            "a duration such as 90s or 5m");

    public FormatException Wrong(string key, string wanted) => new(
        $"the label {NameOf(key)} {(this[key] is null ? "is missing" : "is invalid")}: specify {wanted}");

    private string NameOf(string key) => key.Length == 0 ? prefix : $"{prefix}.{key}";
}
