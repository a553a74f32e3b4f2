using System.Text;
using Skep.Leader.Scaling;
using Skep.Routes;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;
using Skep.State;
using Skep.Wire;

namespace Skep.Simulation.Deployments.Tenants;

/// <summary>
/// Judges what the teams do to each other. It knows an object's owner by its name, and none of the API's rules.
/// </summary>
internal sealed class TenantReferee(VolumeWorld world, IReadOnlyList<Team> teams, Violated violated)
{
    private ClusterState State => world.Cluster.State;

    private List<Container> Running => world.Cluster.Containers.FindAll(container => container.IsRunning);

    public void CheckResponse(Team reader, ApiRequest request, ApiResponse response)
    {
        foreach (var other in teams.Where(team => team != reader))
        {
            if (response.Body.Contains(other.Marker)
                || response.Body.Contains(Convert.ToBase64String(Encoding.UTF8.GetBytes(other.Marker))))
                violated(Invariant.Private, $"{reader} reads the marker of {other} in {request.Method} {request.Target}");
        }
    }

    /// <summary>Runs one team's step, and compares the others before and after it.</summary>
    public async System.Threading.Tasks.Task WatchAsync(Team actor, Func<System.Threading.Tasks.Task> step)
    {
        var others = teams.Where(team => team != actor)
            .Select(team => (team, Own: BelongingsOf(team), Routes: RoutesOf(team))).ToList();
        var running = Running.FindAll(container => !actor.Owns(container.Service) && IsIndependent(container.Service));
        await step();
        foreach (var (team, own, routes) in others)
        {
            own.SymmetricExceptWith(BelongingsOf(team));
            if (own.Count > 0)
                violated(Invariant.Untouched, $"{actor} has changed, of {team}: {string.Join(", ", own)}");
            if (RoutesOf(team) != routes)
                violated(Invariant.OwnNames, $"{actor} has changed the routes of {team} from {routes} to {RoutesOf(team)}");
        }
        if (running.Find(container => !container.IsRunning) is { } stopped)
            violated(Invariant.Untouched, $"{actor} has stopped {stopped}");
        foreach (var container in Running)
        {
            var team = teams.FirstOrDefault(team => team.Owns(container.Service)) ?? actor;
            if (ForeignAccessOf(team, container).FirstOrDefault() is { } access)
                violated(Invariant.Private, $"{container} has {access}");
            CheckNames(team, container);
        }
    }

    /// <summary>A guest's own affinity rule moves it when another service comes.</summary>
    private static bool IsIndependent(string service) => !service.Contains("_guest");

    private HashSet<string> BelongingsOf(Team team)
    {
        IEnumerable<(Annotations Annotations, string Version)> objects =
        [
            .. State.Services.Values
                .Select(service => (service.Spec.Annotations, $"service {service.Id} {service.SpecVersion?.Index}")),
            .. State.Networks.Values.Select(network => (network.Spec.Annotations, $"network {network.Id}")),
            .. State.Secrets.Values.Select(secret => (secret.Spec.Annotations, $"secret {secret.Meta.Version.Index}")),
            // Nobody waits for a borrower's lease, and a backup order expires.
            .. State.Configs.Values.Where(config => config.Spec.Annotations.Label(Docker.RecordLabels.Borrower) is null)
                .Where(config => Docker.BackupOrder.Parse(config.Spec.Annotations.Labels) is null)
                .Select(config => (config.Spec.Annotations, $"config {config.Meta.Version.Index}")),
        ];
        // Commands find a project's objects by these labels.
        bool IsListed(Annotations one) => one.Namespace == team.Permit.Namespace
            && one.Labels.Any(label => label.Key.EndsWith(".project", StringComparison.Ordinal)
            && label.Value == team.Project);
        var copies = world.Cluster.Hosts.SelectMany(host => host.Volumes.Values).Where(copy => team.Owns(copy.Name)).ToList();
        return
        [
            .. objects.Where(one => team.Owns(one.Annotations.Name) || IsListed(one.Annotations))
                .Select(one => $"{one.Annotations.Name} ({one.Version})"),
            .. copies.Select(copy => $"{copy.Name} on {copy.Host.Name}"),
            .. copies.SelectMany(copy => world.Storage.SnapshotsOf(copy.Name))
                .Select(stored => $"snapshot {stored.Snapshot.Id}"),
        ];
    }

    /// <summary>The routes on its hostname, and any that sends its token.</summary>
    private string RoutesOf(Team team) => team.Permit.Namespace.Length > 0 ? "" : string.Join("; ",
        from route in new RouteTable(State.Services.Values
            .Select(service => RoutedService.Of(service.Spec.Annotations.Name, service.Spec.Annotations.Labels))
            .OfType<RoutedService>()).Routes
        let text = $"{route.Rule.Text} {route.Service} {string.Join(' ', route.Steps)}"
        where text.Contains($"{team.Project}.test") || text.Contains(team.Marker)
        select text);

    private IEnumerable<string> ForeignAccessOf(Team team, Container container)
    {
        var spec = container.Task.Spec.Spec.Container;
        IEnumerable<string> used =
        [
            .. spec.Secrets.Select(use => use.SecretName),
            .. spec.Configs.Select(use => use.ConfigName),
            .. NetworksOf(container).Select(network => network.Name).Except(["shared", EdgeNames.Network]),
            .. spec.Mounts.Where(mount => !(container.Service == Team.Borrower && mount.Readonly))
                .Select(mount => mount.Source),
        ];
        var service = State.ServiceByName(container.Service)?.Spec;
        return
        [
            .. used.Where(name => !team.Owns(name)),
            .. teams.Where(other => other != team).Select(other => other.Images).Where(spec.Image.Contains),
            .. spec.CapabilityAdd.Where(name => name.Contains("SYS_ADMIN")),
            .. spec.Sysctls.Keys.Intersect(["kernel.core_pattern"]),
            .. (service is null ? null : ScalePolicy.Of(service))?.Targets.Select(target => target.Address?.ToString())
                .OfType<string>() ?? [],
        ];
    }

    /// <summary>
    /// Only on the network that an admin has shared may another project answer, and only with a service of that name.
    /// </summary>
    private void CheckNames(Team team, Container client)
    {
        var networks = NetworksOf(client).Select(network => network.Name).ToHashSet();
        var answers =
            from server in Running
            where !team.Owns(server.Service)
            from network in NetworksOf(server)
            where networks.Contains(network.Name)
            from name in network.Aliases.Append(server.Task.Spec.Spec.Container.Hostname)
                .Intersect(["db", "extra", $"{team.Project}_db", "smtp.example.com"], StringComparer.OrdinalIgnoreCase)
            where network.Name != "shared" || server.Service.Split('_')[1] != name
            select $"in {client}, {name} may resolve to {server.Service} on {network.Name}";
        if (answers.FirstOrDefault() is { } wrong)
            violated(Invariant.OwnNames, wrong);
    }

    private IEnumerable<(string Name, IEnumerable<string> Aliases)> NetworksOf(Container container) =>
        container.Task.Spec.Spec.Networks.Where(use => State.Networks.ContainsKey(use.Target))
            .Select(use => (State.Networks[use.Target].Spec.Annotations.Name, use.Aliases.AsEnumerable()));
}
