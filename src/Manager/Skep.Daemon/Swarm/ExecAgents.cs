using Google.Protobuf;
using Skep.Api;
using Skep.Client;
using Skep.Docker;
using Skep.Leader;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Daemon.Swarm;

/// <summary>Starts and removes the jobs of <see cref="ExecAgent"/>. All managers share a node's job.</summary>
internal sealed class ExecAgents(IManager manager)
{
    /// <returns>Null unless the node's agent runs.</returns>
    public (IPEndPoint Address, string Key)? Find(string nodeId) => manager.Store.Read<(IPEndPoint, string)?>(state =>
        TaskOf(state, nodeId) is { State: Wire.TaskState.Running } && SecretOf(state, nodeId) is { } key
            && IPAddress.TryParse(state.Nodes.GetValueOrDefault(nodeId)?.Status.Addr, out var address)
            ? (new(address, ExecAgent.Port), key.Spec.Data.ToStringUtf8())
            : null);

    /// <returns>What the node says of its agent, and whether that has ended.</returns>
    public (string Text, bool HasEnded) StatusOf(string nodeId) => manager.Store.Read(state =>
        TaskOf(state, nodeId) is { } task
            ? (task.Status.Err is [_, ..] error ? error : task.Status.Message, task.State > Wire.TaskState.Running)
            : ("", false));

    /// <summary>Replaces a job that has ended.</summary>
    /// <exception cref="ApiException">The cluster has no image for it.</exception>
    public async Task StartAsync(string nodeId, CancellationToken cancellation)
    {
        var registry = manager.Store.Read(state => state.ServiceByName(BuiltInRegistry.Service))?.Spec.Task.Container
            ?? throw new ApiException(412,
                "reaching the engine of another node needs the built-in registry. An admin can start it: skep image up");
        if (StatusOf(nodeId).HasEnded)
            await RemoveAsync(nodeId, cancellation);
        var annotations = new Annotations { Name = ExecAgent.NameOf(nodeId), Labels = { [DockerLabels.Stack] = ExecAgent.Stack } };
        if (manager.Store.Read(state => SecretOf(state, nodeId)) is null)
        {
            using var made = HelperKey.Make();
            await TryAsync(new CreateSecretRequest { Spec = new() { Annotations = annotations, Data = ByteString.CopyFromUtf8(made.Text) } }, cancellation);
        }
        if (manager.Store.Read(state => state.ServiceByName(annotations.Name) is null ? SecretOf(state, nodeId) : null) is { } key)
            await TryAsync(new CreateServiceRequest { Spec = SpecOf(annotations, nodeId, registry, key) }, cancellation);
    }

    /// <summary>Removes the jobs that have ended, or whose node is gone.</summary>
    public async Task RemoveEndedAsync(CancellationToken cancellation)
    {
        var prefix = ExecAgent.NameOf("");
        var nodes = manager.Store.Read(state => state.Secrets.Values
            .Where(secret => secret.Spec.Annotations is { Namespace: "" } key && key.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Select(secret => (Id: secret.Spec.Annotations.Name[prefix.Length..], Age: state.Time - secret.Meta.CreatedAt.ToDateTimeOffset()))
            .Where(node => TaskOf(state, node.Id)?.State is var now
                && (now > Wire.TaskState.Running || (now != Wire.TaskState.Running && node.Age > ExecAgent.IdleTimeout)))
            .Select(node => node.Id).ToList());
        foreach (var node in nodes)
            await RemoveAsync(node, cancellation);
    }

    private static TaskRecord? TaskOf(ClusterState state, string nodeId) =>
        state.ServiceByName(ExecAgent.NameOf(nodeId)) is { } service ? state.Tasks.OfService(service.Id).MinBy(task => task.State) : null;

    private static Secret? SecretOf(ClusterState state, string nodeId) =>
        state.Secrets.Values.FirstOrDefault(secret => secret.Spec.Annotations.Name == ExecAgent.NameOf(nodeId));

    private static ServiceSpec SpecOf(Annotations annotations, string nodeId, ContainerSpec registry, Secret key) => new()
    {
        Annotations = new(annotations) { Labels = { [FullName.EverywhereLabel] = "true" } },
        ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 },
        Task = new()
        {
            Container = new()
            {
                Image = registry.Image,
                PullOptions = registry.PullOptions,
                Args = { ExecAgent.Command },
                ReadOnly = true,
                CapabilityDrop = { "ALL" },
                Mounts = { new Mount { Type = Mount.Types.Type.Bind, Source = ExecAgent.EngineSocket, Target = ExecAgent.EngineSocket } },
                Secrets =
                {
                    new SecretReference
                    {
                        SecretId = key.Id,
                        SecretName = annotations.Name,
                        File = new() { Name = Path.GetFileName(HelperKey.Path), Uid = "0", Gid = "0", Mode = 0b100_000_000 },
                    },
                },
            },
            Restart = new() { Condition = RestartPolicy.Types.RestartCondition.None },
            Placement = new() { Constraints = { NodeConstraint.Pin(nodeId) } },
        },
        Endpoint = new()
        {
            Mode = EndpointSpec.Types.ResolutionMode.Dnsrr,
            Ports = { new PortConfig { TargetPort = ExecAgent.Port, PublishedPort = ExecAgent.Port, PublishMode = PortConfig.Types.PublishMode.Host } },
        },
    };

    private async Task RemoveAsync(string nodeId, CancellationToken cancellation)
    {
        var (service, key) = manager.Store.Read(state => (state.ServiceByName(ExecAgent.NameOf(nodeId)), SecretOf(state, nodeId)));
        if (service is not null)
            await TryAsync(new RemoveServiceRequest { ServiceId = service.Id }, cancellation);
        if (key is not null)
            await TryAsync(new RemoveSecretRequest { SecretId = key.Id }, cancellation);
    }

    private async Task TryAsync(IMessage request, CancellationToken cancellation)
    {
        try
        {
            await manager.SubmitAsync(new ControlCall(request), cancellation);
        }
        catch (ControlException e) when (e.Error is ControlError.AlreadyExists or ControlError.NotFound)
        {
            // Another request, or another manager, was faster.
            await manager.ReadBarrierAsync(cancellation);
        }
    }
}
