using System.Globalization;
using Skep.View.Health;

namespace Skep.View;

/// <summary>Says which networks have no addresses left, and whose tasks wait for one.</summary>
internal static class FullNetworks
{
    /// <summary>A network with a smaller share of free addresses is nearly full.</summary>
    private const double NearlyFull = 0.05;

    /// <summary>More commands in a row are no help.</summary>
    private const int MostCommands = 3;

    private const int MaxNamedHolders = 3;

    public static IEnumerable<Condition> Judge(HealthFacts facts) =>
        [Condition.Of("network", "addresses", "", facts.FullNetworks, doubt: null, "No network is full.", facts.Now)];

    /// <param name="waiting">The services with waiting tasks.</param>
    /// <param name="users">The names of the services on a network, by its id. It is called only for full ones.</param>
    /// <param name="holders">How many addresses each project has in a network, by its id; null if that is not known.</param>
    public static IEnumerable<Problem> Of(IReadOnlyList<NetworkRow> networks,
        IEnumerable<(ServiceRow Service, TaskGroup Group)> waiting, Func<string, IReadOnlyList<string>> users,
        Func<string, IEnumerable<KeyValuePair<string, long>>>? holders = null)
    {
        var without = waiting.Where(task => TaskStates.IsWaiting(task.Group.State)).ToLookup(task => task.Group.FullNetwork);
        foreach (var network in networks.Where(network => network.Size > 0))
        {
            var free = network.Size - network.Used;
            if (free >= network.Size * NearlyFull && !without.Contains(network.Name))
                continue;
            // The tasks of a service that is moved to another network wait until their turn comes.
            var services = users(network.Id);
            var tasks = without[network.Name].Where(task => network.IsIngress || services.Contains(task.Service.Name)).ToList();
            if (free >= network.Size * NearlyFull && tasks.Count == 0)
                continue;
            var state = tasks.Count > 0
                ? string.Create(CultureInfo.InvariantCulture,
                    $"is full: {(tasks.Sum(task => task.Group.Count) is > 1 and var count ? $"{count} tasks" : "a task")} of "
                    + $"{ServiceProblems.Names([.. tasks.Select(task => task.Service.Name).Distinct()])} cannot get an address")
                : string.Create(CultureInfo.InvariantCulture, $"has {Math.Max(0, free)} free addresses of {network.Size}");
            var severity = tasks.Exists(task => task.Service.Running == 0) ? Severity.Critical : Severity.Warning;
            yield return new(Cause.NetworkFull, severity, new(SubjectKind.Network, network.Id, network.Name),
                $"The network {network.Name} ({network.Subnet}) {state}.{HoldersOf(network, holders?.Invoke(network.Id) ?? [])}",
                network.IsIngress ? MoreForIngress : MoreAddresses(networks, network, services), Since: tasks.Count > 0 ? tasks.Min(task => task.Group.Began) : null);
        }
    }

    private static string HoldersOf(NetworkRow network, IEnumerable<KeyValuePair<string, long>> holders) => holders
        .Where(holder => holder.Value > 0)
        .OrderByDescending(holder => holder.Value).ThenBy(holder => holder.Key, StringComparer.Ordinal).Take(MaxNamedHolders)
        .Select(holder => string.Create(CultureInfo.InvariantCulture, $"{holder.Key} has {holder.Value}")).ToList() is [_, ..] most
        ? string.Create(CultureInfo.InvariantCulture, $"\n    Of its {network.Size} addresses, {string.Join(", ", most)}")
        : "";

    private static Remedy MoreForIngress =>
        $"publish ports with mode=host, or enlarge the ingress network while no service publishes a port: "
        + $"{Run.AsAdmin("docker network rm ingress")}, "
        + $"then {Run.AsAdmin("docker network create --driver overlay --ingress --subnet 10.10.0.0/16 ingress")}";

    /// <summary>A network cannot grow. So its services move to a larger one, all of them, since they may talk to each other.</summary>
    private static Remedy MoreAddresses(IReadOnlyList<NetworkRow> networks, NetworkRow network, IReadOnlyList<string> users)
    {
        var next = Enumerable.Range(2, networks.Count + 1).Select(number => string.Create(CultureInfo.InvariantCulture, $"{network.Name}{number}")).First(name => networks.All(other => other.Name != name));
        // The services of a project know each other by their short names.
        var project = network.Name[..(network.Name.LastIndexOf('_') + 1)];
        string Attachment(string service) =>
            project.Length > 0 && service.StartsWith(project, StringComparison.Ordinal) ? $"name={next},alias={service[project.Length..].Split('@')[0]}" : next;
        var create = Run.AsDeveloper($"docker network create --driver overlay{network.Options} {next}");
        Remedy remedy = $"move its services to a larger network: {create}";
        foreach (var service in users.Take(MostCommands))
            remedy = $"{remedy}, then {Run.Update(service, $"--network-rm {network.Name} --network-add {Attachment(service)}")}";
        if (users.Count > MostCommands)
            remedy = $"{remedy}, and so on for {users.Count - MostCommands} more";
        return remedy.Then(
            Remedy.If(project.Length > 0, $"In a Compose file, give the network a new name and a larger subnet instead, and deploy"));
    }
}
