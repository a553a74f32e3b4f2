using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Checks;

/// <summary>Remembers which volumes have taken the place of which. A return to a former one may ask for its successor's flag.</summary>
internal sealed class LeftVolumes
{
    private readonly Dictionary<string, HashSet<string>> _mountedBy = [];
    private readonly HashSet<(string Former, string Successor)> _changes = [];

    /// <param name="command">One that may have written its services.</param>
    public void Note(Command command)
    {
        var removed = command.Before.Specs.Services.Where(service => command.Target.Find(service.Name) is null).ToList();
        foreach (var service in command.Target.Services)
        {
            if (service.Volume is not { } volume)
                continue;
            // A new service may be a removed one under another name.
            _mountedBy.TryAdd(service.Name, [.. removed.Select(other => other.Volume).OfType<string>()]);
            _changes.UnionWith(_mountedBy[service.Name].Where(former => former != volume).Select(former => (former, volume)));
            _mountedBy[service.Name].Add(volume);
        }
    }

    /// <summary>The successors of the volumes that the command's services would get back.</summary>
    public IEnumerable<string> SuccessorsFor(Command command) =>
        from service in command.Target.Services
        where service.Volume != command.Before.Specs.Find(service.Name)?.Volume
        from change in _changes
        where change.Former == service.Volume
        select change.Successor;
}
