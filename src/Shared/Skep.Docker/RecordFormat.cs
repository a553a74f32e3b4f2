using System.Globalization;

namespace Skep.Docker;

/// <summary>The version of the records that Skep stores in configs and secrets. See docs/reference/records.md.</summary>
public static class RecordFormat
{
    /// <summary>A record without this label has format 1, so format 1 is written without it.</summary>
    public const string Label = $"{RecordLabels.Prefix}format";

    /// <summary>The newest format that this version knows, of every kind of record.</summary>
    public const int Current = 1;

    public static bool IsKnown(IReadOnlyDictionary<string, string>? labels) => labels?.GetValueOrDefault(Label) is not { } text
        || (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var format) && format <= Current);
}
