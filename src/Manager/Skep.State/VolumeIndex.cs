using Skep.Docker;

namespace Skep.State;

/// <summary>The ids of a table's objects, by the volumes that they name. The versions of a shipped folder have one key.</summary>
internal sealed class VolumeIndex
{
    /// <summary>The key of all volumes whose names have templates.</summary>
    private const string Template = "{{";

    private readonly IdIndex _ids = new();

    /// <summary>The objects that may mean a volume. The caller must compare the names.</summary>
    /// <returns>Null for a name with a template, which any of them may mean.</returns>
    public IEnumerable<string>? MayName(string volume) =>
        KeyOf(volume) is not Template and var key ? _ids.Of(key).Union(_ids.Of(Template)) : null;

    public void Add(string volume, string id) => _ids.Add(KeyOf(volume), id);

    public void Remove(string volume, string id) => _ids.Remove(KeyOf(volume), id);

    private static string KeyOf(string volume) =>
        volume.Contains(Template, StringComparison.Ordinal) ? Template : VolumeLabels.AnyVersionOf(volume);
}
