using Skep.View;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>Finds why a task that counts as running does not work. Pure.</summary>
internal sealed class ContainerFaults(HostReport report, HostContainer container, Types.Service service)
{
    private static readonly Cause[] s_ownSymptoms =
        [Cause.RequestsFail, Cause.TasksUnreachable, Cause.PortClosed, Cause.ControllerSilent, Cause.RunStuck, Cause.SlowStart];

    private readonly string _which = $"container of {service.Spec.Name} on {report.Name}";

    public static IEnumerable<ContainerFaults> Of(HostReport report, IReadOnlyList<Types.Service> services) =>
        from container in report.State?.Containers ?? []
        join service in services on container.ServiceId equals service.ID
        select new ContainerFaults(report, container, service);

    /// <returns>Null unless the container cannot work as it is now.</returns>
    public HostFault? Fault()
    {
        var replace = Remedy.Of($"{Run.Restart(service.Spec.Name)} replaces the service's containers");
        return container switch
        {
            { IsPaused: true } => Suspect(Cause.ContainerFrozen, $"The {_which} is paused.",
                report.Command($"docker unpause {ShellWord.Quote(container.Id)}")),
            { StoppedProcesses: [_, ..] processes } => Suspect(Cause.ContainerFrozen,
                $"A signal such as SIGSTOP has suspended processes in the {_which}.",
                $"{report.Command($"kill -CONT {string.Join(' ', processes)}")} resumes them"),
            { FullMount: { } path } => Suspect(Cause.DiskFull, $"The file system at {path} in the {_which} is full, or out of inodes.",
                Remedy.Of($"{report.Command($"docker exec {ShellWord.Quote(container.Id)} du -xh -d 2 {ShellWord.Quote(path)}")} "
                    + $"shows what fills it").Then($"Enlarge the file system, or free space that the application does not need")),
            _ when LacksNetwork() =>
                Suspect(Cause.ContainerCutOff, $"The {_which} was disconnected from a network of its service.", replace),
            _ => null,
        };
    }

    /// <summary>The limits that it has hit. The kernel does not say when, so they are no proof.</summary>
    public IEnumerable<string> CluesFor(Problem problem)
    {
        if (!MayCause(problem))
            yield break;
        if (container.MemoryKills > 0)
        {
            var limit = container.MemoryLimit > 0 ? $"its limit of {Quantities.Size(container.MemoryLimit)}" : "the host's limit";
            yield return $"The {_which} has run out of memory at {limit}. Killed processes: {container.MemoryKills}.";
        }
        if (container.ReachedProcessLimit is { } processes)
            yield return $"The {_which} has reached its limit of {processes} processes.";
        if (container.IsThrottled)
            yield return $"The {_which} is throttled by its CPU limit most of the time.";
    }

    /// <summary>During an update, the container may have the networks of another spec.</summary>
    private bool LacksNetwork() => service.UpdateStatus?.State is null or "" or "completed" or "rollback_completed"
        && container.Networks.Count < service.Spec.TaskTemplate.Networks?.Count;

    /// <summary>Any service of an application may be what its requests wait for.</summary>
    private bool MayCause(Problem problem)
    {
        if (service.Spec.Name == Routes.EdgeNames.Edge)
        {
            return (problem.Subject.Kind == SubjectKind.Link || problem.Cause == Cause.ProxyCutOff)
                && problem.Nodes.Contains(report.NodeId);
        }
        return problem.Subject.Id == service.ID
            ? s_ownSymptoms.Contains(problem.Cause)
            : (problem.Cause == Cause.RequestsFail || problem.Cause == Cause.Unhealthy)
                && problem.Applications.Contains(service.Spec.Labels?.GetValueOrDefault(DockerLabels.Stack));
    }

    private HostFault Suspect(Cause cause, string text, Remedy remedy)
    {
        var name = service.Spec.Name;
        var place = Place.On(Routes.EdgeNames.IsEdges(name) ? PathStep.Proxy : PathStep.Task, name, [report.Name]);
        return HostFault.Suspected(report, cause, Effects.None, text, remedy).At(place) with { Explains = MayCause };
    }
}
