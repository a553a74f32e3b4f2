using Skep.Leader.Automation;
using Skep.Leader.Holding;
using Skep.Leader.Namespaces;
using Skep.State.Namespaces;

namespace Skep.Leader.Control;

/// <summary>docker service create, update, rollback, rm. Only the service's object changes here; the rules do the rest.</summary>
internal static class ServiceControl
{
    public static Wire.CreateServiceResponse Create(Turn turn, Wire.CreateServiceRequest request)
    {
        var spec = Checked(turn.State, request.Spec);
        ServiceReferences.RequirePorts(turn.State, spec, isOther: _ => true);
        ServiceReferences.RequireIngress(turn.State, spec);
        ServiceReferences.RequireSecretsAndConfigs(turn.State, spec);
        var name = spec.Annotations.Name;
        if (turn.State.ServiceByName(name) is not null)
            throw Refusals.AlreadyExists($"name conflicts with an existing object: service {name} already exists");
        Admission.Admit(turn.State, present: null, spec);
        return new Wire.CreateServiceResponse { Service = Put(turn, new Wire.Service { Id = turn.Ids.NextId(), Spec = spec, JobStatus = Execution(turn, spec, iteration: 0) }) };
    }

    public static Wire.UpdateServiceResponse Update(Turn turn, Wire.UpdateServiceRequest request)
    {
        if (request.ServiceId.Length == 0 || request.ServiceVersion is null)
            throw Refusals.InvalidArgument();
        var wanted = Checked(turn.State, request.Spec);
        var present = turn.State.Services.GetValueOrDefault(request.ServiceId) ?? throw Refusals.NotFound("service", request.ServiceId);
        var spec = SpecOrder.Keep(present.Spec, wanted);
        if (spec.Endpoint is { } endpoint && !endpoint.Equals(present.Spec.Endpoint))
            ServiceReferences.RequirePorts(turn.State, spec, other => other.Id != present.Id);
        ServiceReferences.RequireSecretsAndConfigs(turn.State, spec);
        RequireChangeable(present.Spec, spec);
        var isRollback = request.Rollback == Wire.UpdateServiceRequest.Types.Rollback.Previous;
        if (!isRollback && IsOnlyNewCredentials(present.Spec, spec))
        {
            Refusals.ThrowIfOutOfSequence(request.ServiceVersion, present.Meta);
            return new Wire.UpdateServiceResponse { Service = Put(turn, WithCredentials(present, spec.Task.Container.PullOptions)) };
        }
        var service = isRollback ? RolledBack(turn, present) : Updated(present, spec);
        service.JobStatus = Execution(turn, service.Spec, iteration: (present.JobStatus?.JobIteration?.Index ?? 0) + 1);
        ServiceReferences.RequireIngress(turn.State, service.Spec);
        Admission.Admit(turn.State, present.Spec, service.Spec);
        Refusals.ThrowIfOutOfSequence(request.ServiceVersion, present.Meta);
        if (service.IsStoppedForData())
        {
            HeldRooms.HoldTasks(turn.State, service);
            HeldRooms.HoldTarget(service);
        }
        return new Wire.UpdateServiceResponse { Service = Put(turn, service) };
    }

    public static Wire.RemoveServiceResponse Remove(Turn turn, Wire.RemoveServiceRequest request)
    {
        if (request.ServiceId.Length == 0)
            throw Refusals.InvalidArgument();
        var service = turn.State.Services.GetValueOrDefault(request.ServiceId) ?? throw Refusals.NotFound("service", request.ServiceId);
        turn.Emit(new Mutation { RemoveService = new RemoveObject { Id = request.ServiceId } });
        RemovedServices.Hold(turn, service);
        return new Wire.RemoveServiceResponse();
    }

    /// <summary>A copy of a valid spec, with the names that the whole cluster has for what it uses.</summary>
    private static Wire.ServiceSpec Checked(ClusterState state, Wire.ServiceSpec? given)
    {
        var spec = given?.Clone() ?? throw Refusals.InvalidArgument();
        Names.RequireDnsName(state, spec.Annotations);
        ServiceSpecValidation.Validate(spec);
        ServiceReferences.RequireNetworks(state, spec);
        // Clients send them unasked, also for public images, and have no way to remove them.
        if (UntrustedTasks.OptsIn(spec))
            spec.Task.Container?.PullOptions = null;
        InnerNames.Widen(spec);
        return spec;
    }

    private static void RequireChangeable(Wire.ServiceSpec present, Wire.ServiceSpec wanted)
    {
        // Networks in the deprecated place can only be removed, not changed, because task specs have their own.
#pragma warning disable CS0612
        if (!present.Networks.Equals(wanted.Networks) && present.Task.Networks.Equals(wanted.Task.Networks))
            throw Refusals.Unimplemented("networks must be migrated to TaskSpec before being changed");
#pragma warning restore CS0612
        if (present.ModeCase != wanted.ModeCase)
            throw Refusals.Unimplemented("service mode change is not allowed");
        if (present.Annotations.Name != wanted.Annotations.Name)
            throw Refusals.Unimplemented("renaming services is not supported");
    }

    private static bool IsOnlyNewCredentials(Wire.ServiceSpec present, Wire.ServiceSpec wanted)
    {
        if (present.Task?.Container is not { } old || wanted.Task?.Container is not { PullOptions: not null } now || now.PullOptions.Equals(old.PullOptions))
            return false;
        var same = wanted.Clone();
        same.Task.Container.PullOptions = old.PullOptions;
        return same.Equals(present);
    }

    /// <summary>New credentials are no new version of the service: a job does not run again, an update goes on, and a rollback leads to the version before, with the new ones too.</summary>
    private static Wire.Service WithCredentials(Wire.Service present, Wire.ContainerSpec.Types.PullOptions credentials)
    {
        var service = present.Clone();
        service.Spec.Task.Container.PullOptions = credentials.Clone();
        if (service.PreviousSpec?.Task?.Container is { PullOptions: not null } previous)
            previous.PullOptions = credentials.Clone();
        return service;
    }

    private static Wire.Service Updated(Wire.Service present, Wire.ServiceSpec spec)
    {
        var service = present.Clone();
        if (!IsPause(present, spec))
            (service.PreviousSpec, service.PreviousSpecVersion) = (service.Spec, service.SpecVersion);
        service.Spec = spec;
        // The state sets this to the version of this change.
        service.SpecVersion = null;
        // The result of an earlier update is discarded: a new update begins, and a paused one continues.
        service.UpdateStatus = null;
        return service;
    }

    /// <summary>A stop for a backup leaves the way back as it is, unless that would lead away from the data.</summary>
    private static bool IsPause(Wire.Service present, Wire.ServiceSpec wanted) =>
        (present.Spec.Annotations.Labels.ContainsKey(Docker.VolumeLabels.Pause) || wanted.Annotations.Labels.ContainsKey(Docker.VolumeLabels.Pause))
        && Equals(present.Spec.Task.Container, wanted.Task.Container)
        && (present.PreviousSpec is not { } previous || NodeOf(previous) == NodeOf(wanted));

    private static string? NodeOf(Wire.ServiceSpec spec) => Docker.NodeConstraint.NodeIn(spec.Task.Placement?.Constraints);

    private static Wire.Service RolledBack(Turn turn, Wire.Service present)
    {
        if (present.PreviousSpec is null)
            throw Refusals.FailedPrecondition($"service {present.Id} does not have a previous spec");
        var service = present.Clone();
        (service.Spec, service.PreviousSpec) = (service.PreviousSpec, service.Spec);
        (service.SpecVersion, service.PreviousSpecVersion) = (service.PreviousSpecVersion, service.SpecVersion);
        service.UpdateStatus = new Wire.UpdateStatus
        {
            State = Wire.UpdateStatus.Types.UpdateState.RollbackStarted,
            Message = "manually requested rollback",
            StartedAt = SwarmTime.ToWire(turn.Now),
        };
        return service;
    }

    /// <summary>A job runs when it is created, and again with each update. Null for other services.</summary>
    private static Wire.JobStatus? Execution(Turn turn, Wire.ServiceSpec spec, ulong iteration) =>
        spec.ReplicatedJob is null && spec.GlobalJob is null ? null : new() { JobIteration = new() { Index = iteration }, LastExecution = SwarmTime.ToWire(turn.Now) };

    private static Wire.Service Put(Turn turn, Wire.Service service)
    {
        AutomatedServices.Prepare(turn.State, service);
        turn.Emit(new Mutation { PutService = new PutService { Service = service }, Saved = true });
        return turn.State.Services[service.Id];
    }
}
