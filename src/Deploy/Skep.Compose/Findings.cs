namespace Skep.Compose;

/// <summary>Gathers what is said about a project.</summary>
internal sealed class Findings
{
    private readonly List<Finding> _all = [];

    public IReadOnlyList<Finding> All => [.. _all.Distinct()];

    public void Add(Findings other) => _all.AddRange(other._all);

    public void Refuse(string place, string text) => _all.Add(new(place, text, IsRefusal: true));

    public void Note(string place, string text) => _all.Add(new(place, text, IsRefusal: false) { IsRoutine = true });

    /// <summary>A note that every plan repeats, because data or edits are at stake.</summary>
    public void Warn(string place, string text) => _all.Add(new(place, text, IsRefusal: false));
}
