using Skep.Hosts;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>A user who edits cluster.yaml. The keys that Skep has written stay.</summary>
internal sealed class FileEditor(Datacenter datacenter, Random random, string path)
{
    public const int MaxMachines = 3;

    /// <summary>The servers that the user can add.</summary>
    private IEnumerable<Server> Spare => datacenter.Servers.Where(server =>
        server is { IsOn: true, IsMember: false } && !server.Name.StartsWith(Datacenter.Group, StringComparison.Ordinal));

    public List<Server> TakeSpare(int count) => [.. Spare.Take(count)];

    public void Create()
    {
        var managers = random.Next(3) == 0 ? 1 : 3;
        var hosts = TakeSpare(managers + random.Next(2))
            .Select((server, index) => new HostSpec(server.Target, index < managers ? HostRole.Manager : HostRole.Worker));
        Write(new() { Name = "simulation" }, [.. hosts], random.Next(MaxMachines + 1));
    }

    /// <summary>Makes one or two changes. One present manager always stays, or Skep could not find the cluster.</summary>
    public void Edit()
    {
        var spec = ClusterFile.Open(path);
        var (hosts, machines) = (spec.Hosts.ToList(), spec.Groups.Sum(group => group.Count));
        var staying = spec.Managers.ElementAt(random.Next(spec.Managers.Count()));
        for (var changes = random.Next(1, 3); changes > 0; changes--)
        {
            var index = random.Next(hosts.Count);
            var spare = Spare.FirstOrDefault(server => hosts.TrueForAll(host => host.Target != server.Target));
            switch (random.Next(5))
            {
                case 0 when spare is not null && hosts.Count < 5:
                    hosts.Add(new(spare.Target, (HostRole)random.Next(2)));
                    break;
                case 1 when hosts[index] != staying:
                    hosts.RemoveAt(index);
                    break;
                case 2 when hosts[index] != staying:
                    hosts[index] = hosts[index] with { Role = hosts[index].Role == HostRole.Manager ? HostRole.Worker : HostRole.Manager };
                    break;
                case 3 when hosts[index] != staying && spare is not null:
                    hosts[index] = hosts[index] with { Target = spare.Target };
                    break;
                default:
                    machines = random.Next(MaxMachines + 1);
                    break;
            }
        }
        Write(spec, hosts, machines);
    }

    public void RemoveMachines()
    {
        var spec = ClusterFile.Open(path);
        Write(spec, spec.Hosts, machines: 0);
    }

    private void Write(ClusterSpec spec, IReadOnlyList<HostSpec> hosts, int machines)
    {
        var text = ClusterFile.Write(new() { Name = spec.Name, Hosts = hosts }) + $$"""
            machines: skep-simulation-1
            private-network: false
            workers: {name: {{Datacenter.Group}}, driver: digitalocean, count: {{machines}}}
            addons: {monitor: true}

            """;
        foreach (var (key, value) in ((string, string?)[])[("cluster", spec.ClusterId), ("skep", spec.SkepVersion),
            ("engine", spec.EngineVersion)])
            text += value is null ? "" : $"{key}: \"{value}\"\n";
        datacenter.Cluster.Trace.Note(
            $"cluster.yaml: {string.Join(", ", hosts.Select(host => $"{datacenter.Find(host.Target)!.Name} {host.Role}"))}, "
            + $"{machines} machines");
        File.WriteAllText(path, text);
    }
}
