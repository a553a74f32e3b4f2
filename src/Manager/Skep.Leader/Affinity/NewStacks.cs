using Skep.Wire;

namespace Skep.Leader.Affinity;

/// <summary>
/// Knows the stacks that docker stack deploy may still be creating. It creates services in any order, so an application
/// would often be placed before its database exists.
/// </summary>
internal sealed class NewStacks
{
    /// <summary>skep deploy sets it, and creates services in the right order.</summary>
    private const string DeployLabel = Docker.DockerLabels.DeployVersion;

    /// <summary>Longer than the registry lookup between two services usually takes.</summary>
    private static readonly TimeSpan s_quietTime = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(30);

    private readonly Dictionary<(string Namespace, string Stack), DateTimeOffset> _lastCreated = [];

    public void Add(Service service)
    {
        if (KeyOf(service) is not { } key || service.Meta?.CreatedAt?.ToDateTimeOffset() is not { } created)
            return;
        foreach (var (old, _) in _lastCreated.Where(stack => stack.Value + s_quietTime < created))
            _lastCreated.Remove(old);
        if (_lastCreated.GetValueOrDefault(key) < created)
            _lastCreated[key] = created;
    }

    /// <returns>Until when a new service should wait for the rest of its stack; null if it should not.</returns>
    public DateTimeOffset? CompleteAt(Service service, DateTimeOffset now) =>
        KeyOf(service) is { } key && _lastCreated.TryGetValue(key, out var last) && last <= now && now < last + s_quietTime
            && now < service.Meta.CreatedAt.ToDateTimeOffset() + s_maxWait
            ? last + s_quietTime
            : null;

    private static (string, string)? KeyOf(Service service) =>
        service.Spec.Annotations is { } names && DataSites.StackOf(service) is { Length: > 0 } stack && !names.Labels.ContainsKey(DeployLabel)
            ? (names.Namespace, stack)
            : null;
}
