using Skep.State;

namespace Skep.Simulation.Deployments;

internal enum Mode
{
    Replicated,
    Global,
    Job,
}

/// <summary>
/// What a container runs. A Compose file, a service's spec and a container are all compared in this form.
/// </summary>
internal sealed record TaskShape(string Tag)
{
    public const string Variable = "SETTING";

    /// <summary>Null if the spec has none. In an expectation, null accepts any.</summary>
    public string? Digest { get; init; }

    /// <summary>The value of <see cref="Variable"/>.</summary>
    public string Setting { get; init; } = "0";

    /// <summary>The name in the cluster of the volume at /data.</summary>
    public string? Volume { get; init; }

    /// <summary>The content of its config.</summary>
    public string? Config { get; init; }

    /// <summary>The content of its secret.</summary>
    public string? Secret { get; init; }

    public static TaskShape Of(Wire.TaskSpec spec, ClusterState state)
    {
        var container = spec.Container;
        var image = container.Image.Split('@');
        return new(image[0])
        {
            Digest = image.ElementAtOrDefault(1),
            Setting = container.Env.FirstOrDefault(entry => entry.StartsWith(Variable, StringComparison.Ordinal))?.Split(
                '=')[1] ?? "",
            Volume = container.Mounts.FirstOrDefault(mount => mount.Type == Wire.Mount.Types.Type.Volume)?.Source,
            Config = container.Configs.Select(use =>
                state.Configs.GetValueOrDefault(use.ConfigId)?.Spec.Data.ToStringUtf8() ?? "deleted").FirstOrDefault(),
            Secret = container.Secrets.Select(use =>
                state.Secrets.GetValueOrDefault(use.SecretId)?.Spec.Data.ToStringUtf8() ?? "deleted").FirstOrDefault(),
        };
    }

    public bool Accepts(TaskShape actual) => this with { Digest = Digest ?? actual.Digest } == actual;

    public override string ToString() =>
        string.Join(' ', new[] { Tag, Digest?[6..10], $"env={Setting}", Volume, Config, Secret }.OfType<string>());
}

/// <summary>A service, as a Compose file has it or as the cluster does.</summary>
/// <param name="Name">Its name in the cluster.</param>
internal sealed record ServiceShape(string Name, TaskShape Task)
{
    public Mode Mode { get; init; }

    /// <summary>1 for a global service.</summary>
    public int Replicas { get; init; } = 1;

    /// <summary>Its constraints on node.hostname, separated by commas. Skep's volume pins are not among them.</summary>
    public string Constraints { get; init; } = "";

    /// <summary>Its published port; 0 for none.</summary>
    public int Port { get; init; }

    public bool IsJob => Mode == Mode.Job;

    public string? Volume => Task.Volume;

    public static ServiceShape Of(Wire.Service service, ClusterState state)
    {
        var spec = service.Spec;
        var constraints =
            spec.Task.Placement?.Constraints.Where(text => text.StartsWith("node.hostname", StringComparison.Ordinal));
        return new(spec.Annotations.Name, TaskShape.Of(spec.Task, state))
        {
            Mode = spec.Global is not null ? Mode.Global : spec.ReplicatedJob is not null ? Mode.Job : Mode.Replicated,
            Replicas = (int)(spec.Replicated?.Replicas ?? 1),
            Constraints = string.Join(',', constraints ?? []),
            Port = (int)(spec.Endpoint?.Ports.FirstOrDefault()?.PublishedPort ?? 0),
        };
    }

    public bool Fits(string hostname) => Constraints.Split(',', StringSplitOptions.RemoveEmptyEntries)
        .All(text => text.EndsWith(hostname, StringComparison.Ordinal) == text.Contains("==", StringComparison.Ordinal));

    public bool Accepts(ServiceShape actual) => Task.Accepts(actual.Task) && this with { Task = actual.Task } == actual;

    public bool IsSameVersion(ServiceShape? other) => other is not null && (Accepts(other) || other.Accepts(this));

    public override string ToString() =>
        $"{Name}({Task} {(Mode == Mode.Replicated ? $"x{Replicas}" : Mode)}{$" {Constraints}".TrimEnd()}{(Port > 0 ? $" :{Port}" : "")})";
}
