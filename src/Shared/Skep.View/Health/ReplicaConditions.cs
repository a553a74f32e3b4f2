using Skep.Docker;

namespace Skep.View.Health;

/// <summary>Whether each replicated volume would survive the loss of its owner.</summary>
internal static class ReplicaConditions
{
    private static readonly Cause s_singleCopy = new("single-copy");
    private static readonly Cause s_unfitStandby = new("unfit-standby");
    private static readonly Cause s_error = new("replica-error");

    public static IEnumerable<Condition> Judge(HealthFacts facts) =>
        from config in facts.Configs
        let volume = VolumeOf(config)
        where volume is not null
        let user = facts.Data.Volumes.FirstOrDefault(one => one.Name == volume.Record.Volume)
        let service = user is null ? null : facts.ServicesById[user.ServiceId]
        // A service that waits for the volume has this problem already.
        let problem = facts.Causes[service?.Id ?? ""].FirstOrDefault(problem => problem.Cause == Cause.ReplicaUnavailable)
            ?? ProblemOf(volume, service is null ? Subject.Cluster : Subject.Of(service), facts.Nodes)
        select Condition.Of("replication", volume.Record.Volume, service?.Application ?? "", problem is null ? [] : [problem], doubt: null,
            $"On {volume.Record.Hostname}, {volume.Status}.", facts.Now);

    public static IEnumerable<ReplicaRow> RowsIn(IEnumerable<ConfigRow> configs) =>
        from volume in configs.Select(VolumeOf).OfType<Replicated>()
        let status = volume.Status
        orderby volume.Record.Volume
        select new ReplicaRow(volume.Record.Volume, volume.Record.Hostname, status.Standby, status.StateName, status.Percent, $"{status}");

    /// <returns>Null unless the volume is replicated, and keeps the service waiting.</returns>
    public static Problem? WaitOf(string volume, ServiceRow service, IEnumerable<ConfigRow> configs, IReadOnlyList<NodeRow> nodes) =>
        configs.Where(config => config.Name == RecordLabels.NameOf(volume, RecordLabels.Volume)).Select(VolumeOf)
            .FirstOrDefault() is { } found
        && ProblemOf(found, Subject.Of(service), nodes) is { } problem && problem.Cause == Cause.ReplicaUnavailable
            ? problem
            : null;

    private static Replicated? VolumeOf(ConfigRow config) =>
        ReplicationStatus.Parse(config.Labels) is { } status && VolumeRecord.Parse(config.Labels) is { } record
        && record.ConfigName == config.Name && RecordLabels.IsPlainName(record.Volume)
            ? new(record, status)
            : null;

    private static Problem? ProblemOf(Replicated volume, Subject subject, IReadOnlyList<NodeRow> nodes)
    {
        var (name, owner, status) = (volume.Record.Volume, volume.Record.Hostname, volume.Status);
        var error = status.Error.Length > 0 ? $" {status.Error}." : "";
        var agents = Run.AsAdmin("skep doctor");
        bool IsLost(string id) => nodes.FirstOrDefault(node => node.Id == id) is null or { State: NodeState.Down };
        Problem Unavailable(string text, Remedy remedy) => new(Cause.ReplicaUnavailable, Severity.Critical, subject, text + error, remedy);
        Problem Single(string text, Remedy remedy) => new(s_singleCopy, Severity.Warning, subject, text + error, remedy);
        Remedy Choose(string host) =>
            $"if {(host == owner ? status.Standby : owner)} is lost for good, {Run.AsAdmin($"skep volume use {name} {host}")} continues "
            + $"on {host}, without the writes that only the other copy has";
        return status.State switch
        {
            ReplicationState.Unconfirmed => Unavailable(
                $"The cluster was restored, and {owner} and {status.Standby} have not both said which copy of {name} is current.",
                Remedy.Of($"start both hosts").Then(Choose(IsLost(volume.Record.NodeId) ? status.Standby : owner))),
            ReplicationState.Converting or ReplicationState.Reverting => Unavailable(
                $"The services of {name} are stopped, because {owner} is {status with { Error = "" }}.",
                error.Length == 0 ? Remedy.Of($"wait until the copy has ended")
                    : Remedy.Of($"repair that, or cancel the conversion: deploy the former Compose file as an admin")),
            ReplicationState.Creating => Single($"{name} is not replicated yet, because its copies are being created.",
                $"if this lasts, check {owner} and {status.Standby} with {agents}"),
            _ when IsLost(volume.Record.NodeId) => Unavailable(
                $"{name} waits for {owner}, which is down. The copy on {status.Standby} may lack writes, so it does not take over.",
                Remedy.Of($"start {owner}, which loses nothing").Then(Choose(status.Standby))),
            ReplicationState.Unavailable => Unavailable($"{owner} does not serve {name} yet.", IsLost(status.StandbyId)
                ? Remedy.Of($"start {status.Standby}, which loses nothing").Then(Choose(owner))
                : $"if this lasts, check {owner} and {status.Standby} with {agents}"),
            ReplicationState.Resyncing => Single(
                $"{name} has a single copy, on {owner}, until {status.Standby} is resynchronised ({status.Percent} %).", Remedy.None),
            ReplicationState.Single => Single($"{name} has a single copy, on {owner}, so it would not survive the loss of that host.",
                $"bring {status.Standby} back, or repair its disk or link. After 10 minutes, another host with "
                + $"'{ReplicaLabels.FileKey}: true' becomes the standby"),
            _ when status.Obstacle != StandbyObstacle.None => new(s_unfitStandby, Severity.Warning, subject,
                $"The services of {name} would not survive the loss of {owner}, because the standby {status.Standby} "
                + $"{ReplicationStatus.Describe(status.Obstacle)}.",
                status.Obstacle switch
                {
                    StandbyObstacle.NotActive => Run.AsAdmin($"docker node update --availability active {status.Standby}"),
                    StandbyObstacle.Removed => Remedy.Of($"add a host with '{ReplicaLabels.FileKey}: true', which becomes the standby"),
                    _ => Remedy.Of($"change the services, or {status.Standby}'s labels or other tasks"),
                }),
            _ when error.Length > 0 => new(s_error, Severity.Warning, subject,
                $"A host of {name} reports an error.{error}", $"check that host with {agents}"),
            _ => null,
        };
    }

    private sealed record Replicated(VolumeRecord Record, ReplicationStatus Status);
}
