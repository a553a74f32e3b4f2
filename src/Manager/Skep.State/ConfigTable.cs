namespace Skep.State;

/// <summary>All configs, by id and by name.</summary>
public sealed class ConfigTable() : ObjectTable<Wire.Config>(
    config => config.Id, (old, now) => new ConfigChange(old, now),
    m => m.PutConfig?.Config, m => m.RemoveConfig?.Id, r => r.Config, config => new() { Config = config })
{
    private readonly Dictionary<string, Wire.Config> _byName = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Names are compared without case, as in stock Docker.</summary>
    public Wire.Config? ByName(string name) => _byName.GetValueOrDefault(name);

    private protected override void Put(ObjectChange<Wire.Config> change)
    {
        base.Put(change);
        if (change.Old is { } old)
            _byName.Remove(NameOf(old));
        if (change.New is { } config)
            _byName[NameOf(config)] = config;
    }

    private static string NameOf(Wire.Config config) => config.Spec?.Annotations?.Name ?? "";
}
