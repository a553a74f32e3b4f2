namespace Skep.Leader.Control;

/// <summary>Configs and secrets whose content was replaced.</summary>
internal static class FormerVersions
{
    /// <summary>The name by which services still call it.</summary>
    private const string Label = "skep.former-version-of";

    private const int MostOfName = 50;
    private const int MostOfId = 12;

    /// <summary>Gives an object that is replaced its other name.</summary>
    public static void Rename(Wire.Annotations annotations, string id)
    {
        var name = annotations.Labels[Label] = Wire.FullName.Short(annotations.Name);
        annotations.Name = Wire.FullName.Of($"{name[..Math.Min(name.Length, MostOfName)]}.{id[..Math.Min(id.Length, MostOfId)]}", annotations.Namespace);
    }

    /// <summary>Whether a service may call an object by this name.</summary>
    public static bool IsCalled(this Wire.IContent? content, string name) =>
        content?.Annotations is { } annotations && (annotations.Name == name || WasCalled(annotations, name));

    /// <summary>The ids of the former versions that no service has, or would have after a rollback.</summary>
    /// <param name="references">The ids of such objects that a container uses.</param>
    public static IReadOnlyList<string> Unused(ClusterState state, IEnumerable<Wire.IContent> all, string name, Func<Wire.ContainerSpec, IEnumerable<string>> references)
    {
        var former = all.Where(content => WasCalled(content.Annotations, name)).Select(content => content.Id).ToHashSet();
        foreach (var container in state.Services.Values.SelectMany(service => new[] { service.Spec, service.PreviousSpec }).Select(spec => spec?.Task?.Container).OfType<Wire.ContainerSpec>())
            former.ExceptWith(references(container));
        return [.. former.Order(StringComparer.Ordinal)];
    }

    private static bool WasCalled(Wire.Annotations? annotations, string name) =>
        annotations?.Labels.GetValueOrDefault(Label) == Wire.FullName.Short(name) && annotations.Namespace == Wire.FullName.NamespaceOf(name);
}
