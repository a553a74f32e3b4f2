namespace Skep.View;

/// <summary>What people call a cluster, and its colour, so that production never looks like test. Both are labels of the swarm, which stock managers keep too.</summary>
/// <param name="Text">Empty if it has none.</param>
/// <param name="Colour">One of <see cref="Colours"/>; empty for none.</param>
public sealed record ClusterName(string Text, string Colour)
{
    public const string TextLabel = "skep.name";
    public const string ColourLabel = "skep.colour";

    /// <summary>Those that terminals have too.</summary>
    public static readonly IReadOnlyList<string> Colours = ["red", "yellow", "green", "blue", "purple", "grey"];

    /// <summary>Screens have room for so much.</summary>
    private const int Longest = 40;

    /// <param name="labels">Those of the swarm.</param>
    public static ClusterName Of(IReadOnlyDictionary<string, string>? labels)
    {
        var text = labels?.GetValueOrDefault(TextLabel) ?? "";
        var colour = labels?.GetValueOrDefault(ColourLabel) ?? "";
        return new(text.Length > Longest ? text[..Longest] : text, Colours.Contains(colour) ? colour : "");
    }
}
