using System.Globalization;
using Skep.Planning.Specs;

namespace Skep.Planning.Releases;

/// <summary>One deployment of a project. The config's labels hold these properties, and its data the content.</summary>
public sealed record Release(string Project, int Number)
{
    public const string Deploying = "deploying";
    public const string Succeeded = "succeeded";
    public const string Failed = "failed";
    public const string Interrupted = "interrupted";

    public const string Deploy = "deploy";
    public const string Rollback = "rollback";

    /// <summary>The action of a release that records what ran already.</summary>
    public const string Adopt = "adopt";

    /// <summary>So many of its hostnames or ports are in a label.</summary>
    private const int MaxListed = 50;

    private const string Label = RecordLabels.ReleaseNumber;

    public string Outcome { get; init; } = Deploying;

    /// <summary>Whether some of its changes may not be undone. If it has succeeded, those are an earlier release's.</summary>
    public bool IsMixed { get; init; }

    /// <inheritdoc cref="ReleaseLabels.IsUnfinished"/>
    public bool IsUnfinished => Outcome == Deploying || IsMixed;

    /// <inheritdoc cref="ReleaseLabels.Left"/>
    public IReadOnlyList<string> Left { get; init; } = [];

    /// <summary>The services that it has removed, or was about to. Nothing else tells that from a removal by hand.</summary>
    public IReadOnlyList<string> Removed { get; init; } = [];

    /// <summary>Why the leader has not rolled it back after its command was killed.</summary>
    public RecoveryDoubt Doubt { get; init; }

    public string Action { get; init; } = Deploy;

    /// <summary>The release that a rollback restored; 0 for other actions.</summary>
    public int Restored { get; init; }

    /// <summary>The release that a rollback from this one restores; 0 if there is none.</summary>
    public int Previous { get; init; }

    /// <summary>See <see cref="RecordLabels.ByDeployer"/>. Empty if all its content is an admin's.</summary>
    public string Writer { get; init; } = "";

    public string User { get; init; } = "";

    public DateTimeOffset Time { get; init; }

    public string Commit { get; init; } = "";

    /// <summary>How many successful releases the project keeps.</summary>
    public int Keep { get; init; } = ReleaseHistory.DefaultKeep;

    /// <summary>Jobs that still ran when the next release began. They are servers, and a rollback starts them again.</summary>
    public IReadOnlyList<string> RunningJobs { get; init; } = [];

    /// <summary>The jobs that it had not started when it failed. Of a killed deployment, that is not known.</summary>
    public IReadOnlyList<string> SkippedJobs { get; init; } = [];

    /// <summary>For each server that it deployed, its name and <see cref="ContainerHash"/>, with a colon between them.</summary>
    public string Containers { get; init; } = "";

    /// <summary>Hashes of the routine notes that a plan has shown. See <see cref="PlanNotes"/>.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>The specs with image digests and without volume pins; null if the user may not read configs.</summary>
    /// <remarks>Secrets and large configs have a name but no content.</remarks>
    public Deployment? Content { get; init; }

    public string ConfigName => RecordLabels.ReleaseOf(Project, Number);

    public WantedService? FindService(string name) => Content?.Services.FirstOrDefault(service => service.Name == name);

    /// <returns>Null for another config.</returns>
    public static Release? Parse(ConfigSpec config)
    {
        var labels = new ReleaseLabels(config.Labels ?? []);
        return labels.Number == 0 ? null : new(labels.Project, labels.Number)
        {
            Outcome = labels.Outcome,
            IsMixed = labels.IsMixed,
            Removed = labels.Removed,
            Left = labels.Left,
            Doubt = labels.Doubt,
            Action = labels.Action,
            Restored = labels.Restored,
            Previous = labels.Previous,
            Writer = labels.Writer,
            User = labels.User,
            Time = labels.Time,
            Commit = labels.Commit,
            Keep = labels.Keep > 0 ? labels.Keep : ReleaseHistory.DefaultKeep,
            RunningJobs = labels.RunningJobs,
            SkippedJobs = labels.SkippedJobs,
            Containers = labels.Containers,
            Notes = labels.Notes,
            Content = config.Data is { Length: > 0 } data ? ReleaseContent.Read(labels.Project, data) : null,
        };
    }

    public Dictionary<string, string> ToLabels()
    {
        var labels =
            new Dictionary<string, string> { [RecordLabels.Kind] = RecordLabels.Release, [RecordLabels.Project] = Project };
        // The health check finds by these what was removed by hand, without reading the content.
        var servers = (Content?.Services ?? []).Where(service => !service.IsJob).ToList();
        var routes = new Routes.RouteTable(servers.Select(service => Routes.RoutedService.Of(service.Name, service.Spec.Labels)).OfType<Routes.RoutedService>());
        var ports = servers.SelectMany(service => service.Spec.PublishedPorts(), (service, port) => $"{service.Name}:{port.PublishedPort}");
        string Names(Func<ServiceSpec, bool> has) => string.Join(' ', servers.Where(service => has(service.Spec)).Select(service => service.Name));
        (string Name, object Value)[] values =
        [
            ("", Number), (".outcome", Outcome), (".action", Action), (".restored", Restored), (".previous", Previous),
            (".user", User), (".time", Time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture)), (".commit", Commit),
            (".mixed", IsMixed ? "true" : ""), (".keep", Keep), (".running-jobs", string.Join(' ', RunningJobs)),
            (".services", Names(_ => true)), (".idle", Names(spec => spec.Mode.Replicated?.Replicas == 0)),
            (".volumes", Names(spec => spec.Mounts().Any(VolumeLabels.IsNamed))), (".backups", Names(spec => VolumeLabels.HasSchedule(spec.Labels))),
            (".containers", Containers), (".ports", string.Join(' ', ports.Distinct().Take(MaxListed))),
            (".notes", string.Join(' ', Notes)), (".removed", string.Join(' ', Removed)),
            (".doubt", Doubt == RecoveryDoubt.None ? "" : $"{Doubt}"), (".left", string.Join(' ', Left)),
            (".skipped-jobs", string.Join(' ', SkippedJobs)), (".by-deployer", Writer),
            (".schedules", string.Join(' ', (Content?.Services ?? []).Where(service => Labels.IsScheduled(service.Spec.Labels)).Select(service => service.Name))),
            (".hosts", string.Join(' ', routes.Routes.SelectMany(route => route.Rule.Hosts).Distinct().Take(MaxListed))),
        ];
        foreach (var (name, value) in values.Where(pair => pair.Value is not (0 or "")))
            labels[$"{Label}{name}"] = Convert.ToString(value, CultureInfo.InvariantCulture)!;
        return labels;
    }
}
