using Skep.Docker;

namespace Skep.View.Health;

/// <summary>Whether the recorded copy of each volume is the current one, and the only one with writes of its own.</summary>
internal static class CopyConditions
{
    private static readonly Cause s_inDoubt = new("copy-in-doubt");
    private static readonly Cause s_diverged = new("copy-diverged");
    private static readonly Cause s_halfInitialised = new("first-start-failed");

    public static IEnumerable<Condition> Judge(HealthFacts facts) =>
        from record in RecordsIn(facts.Configs)
        where record.Doubt != VolumeDoubt.None || record.Diverged.Names.Count > 0 || record.FirstStart == FirstStart.Failed
        let user = facts.Data.Volumes.FirstOrDefault(volume => volume.Name == record.Volume)
        // A failed first deployment leaves no service, and its error has said what to do.
        where user is not null || record.FirstStart != FirstStart.Failed
        // A storage record, or a volume that was left, is a problem only for the services that wait for it.
        where record.Source is null && (user is not null || record.Doubt != VolumeDoubt.Left)
        let service = user is null ? null : facts.ServicesById[user.ServiceId]
        // A service that waits for the volume has this problem already.
        let waiting = facts.Causes[service?.Id ?? ""].FirstOrDefault(problem => problem.Cause == s_inDoubt)
        let problem = waiting ?? ProblemOf(record.ForAdmins(facts.Namespace), service is null ? Subject.Cluster : Subject.Of(service))
        select Condition.Of("volume", record.Volume, service?.Application ?? "", [problem], doubt: null, "", facts.Now);

    /// <inheritdoc cref="ServiceCase.DoubtOf"/>
    /// <param name="space">That of the reader.</param>
    public static Problem? DoubtOf(string volume, ServiceRow service, IEnumerable<ConfigRow> configs, string space)
    {
        var suffix = HealthFacts.Split(service.Name).Suffix;
        var name = RecordLabels.NameOf(volume, RecordLabels.Volume) + suffix;
        var storage = RecordLabels.NameOf(volume, RecordLabels.Storage) + suffix;
        var records = RecordsIn(configs.Where(config => config.Name == name || config.Name == storage));
        return records.FirstOrDefault(record => record.Doubt != VolumeDoubt.None) is { } record
            ? ProblemOf(record.ForAdmins(space), Subject.Of(service))
            : null;
    }

    /// <summary>With their names on the engines.</summary>
    private static IEnumerable<VolumeRecord> RecordsIn(IEnumerable<ConfigRow> configs) =>
        from config in configs
        let record = VolumeRecord.Parse(config.Labels)
        let name = HealthFacts.Split(config.Name)
        where record is not null && record.ConfigName == name.Name && RecordLabels.IsPlainName(record.Volume)
        select record with { Volume = NamespaceVolumes.OnEngines(record.Volume, config.Name) };

    private static Problem ProblemOf(VolumeRecord record, Subject subject)
    {
        var doubt = DoubtText.Of(record);
        var failed = DoubtText.OfFirstStart(record);
        var text = doubt ?? failed ?? Divergence(record);
        var remedy = text.Choices.Select(choice => Remedy.Of($"{choice.Purpose}, {CommandOf(choice.Command)}"))
            .Aggregate((first, second) => $"{first}; {second}");
        return doubt is null
            ? new(failed is null ? s_diverged : s_halfInitialised, Severity.Warning, subject, $"{text.Problem}.", remedy)
            : new(s_inDoubt, Severity.Critical, subject, $"{text.Problem}. No new task starts on this volume.", remedy);
    }

    private static RemedyCommand CommandOf(string line) => line == DoubtText.Deploy ? Run.AsDeveloper(line) : Run.AsAdmin(line);

    private static DoubtText Divergence(VolumeRecord record)
    {
        var (volume, host) = (record.Volume, record.Diverged.Names[0]);
        return new($"{host} has returned with a copy of {volume}, which may have writes that the current copy on {record.Hostname} lacks",
        [
            ($"to stay on {record.Hostname}, keep both copies and end this warning", $"skep volume confirm {volume} --force"),
            ($"to switch to {host}, without the writes on {record.Hostname}", $"skep volume use {volume} {host}"),
            ($"to delete the copy on {host}", $"skep volume rm {volume} --node {host}"),
        ]);
    }
}
