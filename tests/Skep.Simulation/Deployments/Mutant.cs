using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Lifecycle;
using Skep.Simulation.Deployments.Nodes;
using Skep.Simulation.Deployments.Tenants;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Deployments.Volumes;

namespace Skep.Simulation.Deployments;

/// <summary>A bug that is injected between the engine and the API. This base class injects none.</summary>
internal class Mutant
{
    public static IReadOnlyDictionary<string, Func<Mutant>> All { get; } =
        new Dictionary<string, Func<Mutant>>(TenantMutant.Kinds.Concat(Data.DataMutant.Kinds)
            .Concat(Files.FileMutant.Kinds).Concat(Owners.OwnerMutant.Kinds)
            .Concat(Folders.FolderMutant.Kinds).Concat(Names.NameMutant.Kinds))
        {
            [nameof(HidesVolumes)] = () => new HidesVolumes(),
            [nameof(HidesStoppingTasks)] = () => new HidesStoppingTasks(),
            [nameof(DropsRemovals)] = () => new DropsRemovals(),
            [nameof(HidesDifferences)] = () => new HidesDifferences(),
            [nameof(DropsVariables)] = () => new DropsVariables(),
            [nameof(ForcesUpdates)] = () => new ForcesUpdates(),
            [nameof(RefusesRemovals)] = () => new RefusesRemovals(),
            [nameof(RestartsJobs)] = () => new RestartsJobs(),
            [nameof(SplitsLeases)] = () => new SplitsLeases(),
            [nameof(NodeMutant.DropsWaits)] = () => new NodeMutant.DropsWaits(),
            [nameof(NodeMutant.HidesDisks)] = () => new NodeMutant.HidesDisks(),
            [nameof(NodeMutant.HidesActiveManager)] = () => new NodeMutant.HidesActiveManager(),
            [nameof(NodeMutant.HidesUpdateOrder)] = () => new NodeMutant.HidesUpdateOrder(),
            [nameof(NodeMutant.KeepsConstraints)] = () => new NodeMutant.KeepsConstraints(),
            [nameof(VolumeMutant.KeepsNothing)] = () => new VolumeMutant.KeepsNothing(),
            [nameof(VolumeMutant.DropsSeries)] = () => new VolumeMutant.DropsSeries(),
            [nameof(VolumeMutant.SkipsLastPass)] = () => new VolumeMutant.SkipsLastPass(),
            [nameof(VolumeMutant.HidesRejoinedData)] = () => new VolumeMutant.HidesRejoinedData(),
            [nameof(VolumeMutant.HidesPauses)] = () => new VolumeMutant.HidesPauses(),
            [nameof(LifecycleMutant.HidesRecoveryMark)] = () => new LifecycleMutant.HidesRecoveryMark(),
            [nameof(LifecycleMutant.HidesData)] = () => new LifecycleMutant.HidesData(),
            [nameof(LifecycleMutant.HidesUnreachable)] = () => new LifecycleMutant.HidesUnreachable(),
            [nameof(LifecycleMutant.IgnoresLeave)] = () => new LifecycleMutant.IgnoresLeave(),
            [nameof(RotationMutant.IgnoresHandshakes)] = () => new RotationMutant.IgnoresHandshakes(),
            [nameof(RotationMutant.KeepsCaFile)] = () => new RotationMutant.KeepsCaFile(),
            [nameof(RotationMutant.RestartsEngines)] = () => new RotationMutant.RestartsEngines(),
        };

    /// <summary>The invariant that must catch it; null for no mutant.</summary>
    public virtual string? Breaks => null;

    protected SimulatedCluster Cluster { get; private set; } = null!;

    /// <summary>Other invariants do not end a mutant's run, so that each invariant shows that it works by itself.</summary>
    public bool Counts(string invariant) => (Breaks ?? invariant) == invariant;

    public virtual void Attach(SimulatedCluster cluster) => Cluster = cluster;

    public virtual Task<ApiResponse> SendAsync(ApiRequest request, Command command, Func<ApiRequest,
        Task<ApiResponse>> next) => next(request);

    public virtual void ChangeOutcome(Command command)
    {
    }

    private static ApiResponse Without(ApiResponse list, Func<JsonNode, bool> isHidden)
    {
        if (!list.IsSuccess)
            return list;
        var items = JsonNode.Parse(list.Body)!.AsArray();
        items.RemoveAll(item => isHidden(item!));
        return list with { Body = items.ToJsonString() };
    }

    private static bool IsUpdate(ApiRequest request) => request.Path.Split('/') is ["", "services", _, "update"];

    private bool IsRemoval(ApiRequest request) =>
        request.Method == "DELETE" && request.Path.Split('/') is ["", "services", var id]
        && Cluster.ServicesOf(ComposeFile.Stack).Contains(Cluster.FindService(id));

    /// <summary>Volume records are not stored, and nodes deny that they have a volume.</summary>
    private sealed class HidesVolumes : Mutant
    {
        public override string Breaks => Invariant.CurrentCopy;

        public override void Attach(SimulatedCluster cluster) => cluster.DeniesVolumes = true;

        public override Task<ApiResponse> SendAsync(ApiRequest request, Command command, Func<ApiRequest,
            Task<ApiResponse>> next) =>
            request.Body.Contains($"\"{RecordLabels.Kind}\":\"{RecordLabels.Volume}\"", StringComparison.Ordinal)
                ? Task.FromResult(new ApiResponse(201, """{"ID":"dropped"}"""))
                : next(request);
    }

    private sealed class HidesStoppingTasks : Mutant
    {
        public override string Breaks => Invariant.OneWriter;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Command command, Func<ApiRequest,
            Task<ApiResponse>> next)
        {
            var response = await next(request);
            if (request.Path.Split('/') is not ["", "tasks", .. var id])
                return response;
            static bool IsStopping(JsonNode task) =>
                (string?)task["DesiredState"] is "shutdown" or "remove" && (string?)task["Status"]!["State"] == "running";
            if (id.Length == 0)
                return Without(response, IsStopping);
            return response.IsSuccess && IsStopping(JsonNode.Parse(response.Body)!)
                ? ApiResponse.Error(404, $"task {id[0]} not found")
                : response;
        }
    }

    /// <summary>Drops the removal of a service, answers 200, and hides the service's tasks from then on.</summary>
    private sealed class DropsRemovals : Mutant
    {
        private readonly HashSet<string?> _dropped = [];

        public override string Breaks => Invariant.Success;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Command command, Func<ApiRequest,
            Task<ApiResponse>> next)
        {
            if (IsRemoval(request))
            {
                _dropped.Add(Cluster.FindService(request.Path.Split('/')[2])!.Id);
                return new(200);
            }
            var response = await next(request);
            return request.Path == "/tasks"
                ? Without(response, task => _dropped.Contains((string?)task["ServiceID"]))
                : response;
        }
    }

    private sealed class HidesDifferences : Mutant
    {
        public override string Breaks => Invariant.Failure;

        public override void ChangeOutcome(Command command) => command.Differences = [];
    }

    /// <summary>Service lists lack the environment, so every plan finds a change.</summary>
    private sealed class DropsVariables : Mutant
    {
        public override string Breaks => Invariant.Idempotent;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Command command, Func<ApiRequest,
            Task<ApiResponse>> next)
        {
            var response = await next(request);
            return request.Path == "/services" && command.ServiceWrites.Count == 0
                ? response with { Body = response.Body.Replace("\"Env\":", "\"Other\":", StringComparison.Ordinal) }
                : response;
        }
    }

    /// <summary>Every update replaces the tasks, also when the plan says that they stay.</summary>
    private sealed class ForcesUpdates : Mutant
    {
        private int _updates;

        public override string Breaks => Invariant.TruePlan;

        public override Task<ApiResponse> SendAsync(ApiRequest request, Command command, Func<ApiRequest,
            Task<ApiResponse>> next)
        {
            if (!IsUpdate(request))
                return next(request);
            var spec = JsonNode.Parse(request.Body)!;
            spec["TaskTemplate"]!["ForceUpdate"] = ++_updates;
            return next(request with { Body = spec.ToJsonString() });
        }
    }

    /// <summary>Keeps all data safe by removing no service, so no rename succeeds.</summary>
    private sealed class RefusesRemovals : Mutant
    {
        public override string Breaks => Invariant.SafeEdit;

        public override Task<ApiResponse> SendAsync(ApiRequest request, Command command, Func<ApiRequest,
            Task<ApiResponse>> next) =>
            IsRemoval(request) ? Task.FromResult(ApiResponse.Error(403, "services cannot be removed")) : next(request);
    }

    /// <summary>A rollback also updates the project's jobs.</summary>
    private sealed class RestartsJobs : Mutant
    {
        public override string Breaks => Invariant.NoJobAgain;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Command command, Func<ApiRequest,
            Task<ApiResponse>> next)
        {
            var job = Cluster.ServicesOf(ComposeFile.Stack)
                .FirstOrDefault(service => service.Spec.ReplicatedJob is not null);
            if (command.IsRollback && IsUpdate(request) && job is not null)
            {
                var spec = System.Text.Json.JsonSerializer.Serialize(
                    Api.Swarm.Conversion.ServiceConversion.ToApi(job.Spec),
                        Docker.Json.GoJson.TypeOf<Docker.Types.ServiceSpec>());
                await next(new("POST", $"/services/{job.Id}/update?version={job.Meta.Version.Index}", spec));
            }
            return await next(request);
        }
    }

    /// <summary>Each client gets leases of its own, so none excludes another.</summary>
    private sealed class SplitsLeases : Mutant
    {
        public override string Breaks => Invariant.OneClient;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Command command, Func<ApiRequest,
            Task<ApiResponse>> next)
        {
            var (shared, own) = ($".{RecordLabels.Lease}", $".{command.Name}-{RecordLabels.Lease}");
            string Own(string text) => text.Replace(shared, own, StringComparison.Ordinal);
            var response = await next(request with { Target = Own(request.Target), Body = Own(request.Body) });
            return response with { Body = response.Body.Replace(own, shared, StringComparison.Ordinal) };
        }
    }
}
