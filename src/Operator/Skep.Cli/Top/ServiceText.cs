using Skep.View;

namespace Skep.Cli.Top;

/// <summary>A service's settings as lines, with what its last update changed.</summary>
internal static class ServiceText
{
    private const int NameWidth = 18;

    public static void Add(TextPlace place, ServiceVersion version, DateTimeOffset now)
    {
        if (version.Changes.Count > 0)
            place.Add($"Changed {TopList.Ago(now - version.UpdatedAt)} ago", Tone.Title);
        foreach (var change in version.Changes)
            AddLines(place, change.Name, change.Before.Select(value => ("- " + value, Tone.Faint)).Concat(change.Now.Select(value => ("+ " + value, Tone.Plain))));
        place.Add("Settings", Tone.Title);
        foreach (var setting in version.Settings)
            AddLines(place, setting.Name, setting.Values.Select(value => (value, Tone.Plain)));
    }

    private static void AddLines(TextPlace place, string name, IEnumerable<(string Text, Tone Tone)> values)
    {
        foreach (var (text, tone) in values)
        {
            place.Add(name.PadRight(NameWidth) + text, tone);
            name = "";
        }
    }
}
