using Google.Protobuf;
using Skep.Docker;
using Skep.Leader;
using Skep.Leader.Trust;
using Skep.Simulation.Faults;
using Skep.Simulation.Invariants;
using Skep.State;

namespace Skep.Simulation.Donors;

/// <summary>A cluster under all faults, with three trusted nodes, two untrusted ones and one that is never approved.</summary>
internal sealed class DonorRun : IStateInvariant
{
    public const string Untrusted = "node03", Pending = "node05";
    public static readonly string[] Donors = [Untrusted, "node04", Pending];

    private readonly HashSet<ByteString> _keys = [];

    public DonorRun(int seed, Seams seams)
    {
        // Odd seeds have no namespaces.
        World = new(RunOptions.For((2 * seed) + 1, managers: 3) with { Agents = 6, Seams = seams });
        World.Witness.Invariants.Add(this);
    }

    public World World { get; }

    /// <summary>What a donor has got, and must not.</summary>
    public SortedSet<string> Violations { get; } = [];

    /// <summary>The same for the trusted nodes, which shows that the markers can be found.</summary>
    public SortedSet<string> SentToTrusted { get; } = [];

    public int DonatedTasks { get; private set; }

    public string Name => "untrusted nodes get nothing private";

    public void Begin()
    {
        var isMade = false;
        World.Loop.Start(async () =>
        {
            await new Beginning(World) { Donors = Donors.Length }.RunAsync();
            await JoinAsync(World.Leader!.Process!.Service);
            isMade = true;
        });
        World.Loop.Run(TimeSpan.FromMinutes(1), () => isMade);
        World.Loop.Run(TimeSpan.FromSeconds(30));
    }

    public DonorRun Go()
    {
        Begin();
        World.Loop.Start(new DonorClient(World).RunAsync);
        var faults = new FaultPlan(World);
        for (var round = 0; round < 2; round++)
        {
            World.Loop.Run(TimeSpan.FromSeconds(90));
            faults.Begin();
            World.Loop.Run(World.Options.FaultTime);
            var isRepaired = false;
            World.Loop.Start(async () =>
            {
                await faults.EndAsync();
                isRepaired = true;
            });
            World.Loop.Run(World.Options.RecoveryTime, () => isRepaired);
        }
        return this;
    }

    /// <summary>It only collects, so that a run shows whether the next guard holds after one has failed.</summary>
    public string? Check(ClusterState state, IReadOnlyList<Change> changes)
    {
        _keys.UnionWith(state.Cluster?.NetworkBootstrapKeys.Select(key => key.Key) ?? []);
        foreach (var change in changes)
        {
            if (change is TaskChange { New: { State: Wire.TaskState.Assigned } task } && Donors.Contains(task.NodeId))
            {
                DonatedTasks++;
                if (task.NodeId == Pending || task.Spec.Spec.Container.Env.Count > 0 || task.Attachments.Count > 0)
                    Violations.Add("assignment");
            }
            if (change is ServiceChange { New.Spec: var spec } && UntrustedTasks.OptsIn(spec)
                && spec.Task.Container is { PullOptions: not null } or { Secrets.Count: > 0 } or { Configs.Count: > 0 })
                Violations.Add("admission");
            if (change is not NodeChange { New: { } node } || !Donors.Contains(node.Id))
                continue;
            if (node.Description?.Hostname == World.Agents[0].Hostname)
                Violations.Add("hostname");
            if (NodeTrust.IsTrusted(node.Spec.Annotations.Labels))
                Violations.Add("trust");
            if (node.Spec.DesiredRole == Wire.NodeRole.Manager)
                Violations.Add("promotion");
        }
        return null;
    }

    private async Task JoinAsync(IManager manager)
    {
        foreach (var agent in World.Agents)
        {
            var isDonor = Donors.Contains(agent.NodeId);
            agent.Wiretap = message => (isDonor ? Violations : SentToTrusted).UnionWith(PrivateIn(message.ToByteArray()));
            if (isDonor)
            {
                var waits = agent.NodeId == Pending;
                var spec = new Wire.NodeTokenSpec { Lifetime = new() { Seconds = 60 }, Untrusted = !waits, NeedsApproval = waits };
                var token = await manager.CallAsync<Wire.CreateTokenResponse>(new Wire.CreateTokenRequest { Name = agent.NodeId, Spec = spec });
                await manager.SubmitAsync(new CertificateIssued(agent.NodeId, new(), default) { TokenHash = NodeTokens.HashOf(token.Secret) });
                agent.Hostname = World.Agents[0].Hostname;
            }
            agent.Start();
        }
    }

    private IEnumerable<string> PrivateIn(byte[] message) => DonorClient.Planted
        .Select(kind => (Kind: kind, Bytes: ByteString.CopyFromUtf8(DonorClient.Marker(kind))))
        .Concat(_keys.Select(key => (Kind: "key", Bytes: key)))
        .Concat(World.Witness.State.Networks.Keys.Select(id => (Kind: "network", Bytes: ByteString.CopyFromUtf8(id))))
        .Where(marker => message.AsSpan().IndexOf(marker.Bytes.Span) >= 0).Select(marker => marker.Kind);
}
