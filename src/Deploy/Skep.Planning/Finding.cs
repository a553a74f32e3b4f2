namespace Skep.Planning;

/// <summary>Something that a cluster does not do as a single host does.</summary>
/// <param name="Place">Where it stands in the project: services.web.devices.</param>
/// <param name="Text">What is so, and what to write instead.</param>
/// <param name="IsRefusal">The project cannot be deployed like this. Otherwise it is worth a word.</param>
public sealed record Finding(string Place, string Text, bool IsRefusal)
{
    /// <summary>Whether one mention is enough. See <see cref="PlanNotes"/>.</summary>
    public bool IsRoutine { get; init; }

    /// <summary>The tag that the note is about, if no registry has told whether its image has changed.</summary>
    public string? UncheckedTag { get; init; }
}
