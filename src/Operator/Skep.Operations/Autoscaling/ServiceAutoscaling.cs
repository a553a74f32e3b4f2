using Skep.Client;
using Skep.Leader.Scaling;

namespace Skep.Operations.Autoscaling;

/// <param name="Steps">Each change of the replica count.</param>
public sealed record ScaleReplay(IReadOnlyList<(DateTimeOffset At, int Replicas, string Why)> Steps, double AverageReplicas,
    int Minutes);

/// <summary>A change of the labels by which a service's replicas follow its load.</summary>
public sealed class ServiceAutoscaling
{
    private const string Prefix = $"{Wire.AutomationLabels.Scale}.";

    private readonly DockerApi _api;
    private readonly Types.Service _service;
    private readonly IReadOnlyList<string> _settings;
    private readonly bool _turnsOff;
    private readonly ScalePolicy? _policy;

    /// <param name="settings">Each is KEY=VALUE, or KEY= to remove one.</param>
    /// <exception cref="CommandException">They are invalid.</exception>
    public ServiceAutoscaling(DockerApi api, Types.Service service, IReadOnlyList<string> settings, bool turnsOff)
    {
        (_api, _service, _settings, _turnsOff) = (api, service, settings, turnsOff);
        Set(service.Spec, settings, turnsOff);
        _policy = PolicyOf(service.Spec);
    }

    public bool IsOn => _policy is not null;

    /// <summary>All settings after the change.</summary>
    public IEnumerable<(string Key, string Value)> Settings =>
        _service.Spec.Labels!.Where(label => IsSetting(label.Key)).Select(label => (label.Key[Prefix.Length..], label.Value));

    public async Task ApplyAsync(CancellationToken cancellation)
    {
        await ClusterSettings.RequireSkepAsync(_api, cancellation);
        if (_settings.Count > 0 || _turnsOff)
            await _api.Services.UpdateAsync(_service.ID, spec => Set(spec, _settings, _turnsOff), cancellation);
    }

    /// <summary>Tries the settings on past metrics, and changes nothing.</summary>
    /// <param name="prometheus">Null for the logs of monitoring agents and proxies.</param>
    public async Task<ScaleReplay> ReplayAsync(Uri? prometheus, DateTimeOffset since, CancellationToken cancellation)
    {
        var policy = _policy ?? throw new CommandException("specify the settings to try, such as: min=2 max=8 cpu=70%");
        var source = new PastLoads(_api, _service.Spec.Name, prometheus, since);
        var pasts = await Task.WhenAll(policy.Targets.Select(target => source.ReadAsync(target, cancellation)));
        var minutes = pasts.SelectMany(past => past.Keys).Distinct().Order().ToList();
        var (scaler, replicas, sum) = (new Scaler(), policy.Least, 0.0);
        List<(DateTimeOffset, int, string)> steps = [(minutes[0], replicas, "first metrics")];
        foreach (var minute in minutes)
        {
            var readings = policy.Targets.Zip(pasts, (target, past) =>
                new LoadReading(target, past.GetValueOrDefault(minute), past.ContainsKey(minute)));
            if (scaler.Decide(policy, replicas, [.. readings], minute - minutes[0]) is var (wanted, why))
                steps.Add((minute, replicas = wanted, why));
            sum += replicas;
        }
        return new(steps, sum / minutes.Count, minutes.Count);
    }

    private static bool IsSetting(string label) => label.StartsWith(Prefix, StringComparison.Ordinal);

    private static void Set(Types.ServiceSpec spec, IReadOnlyList<string> settings, bool isOff)
    {
        spec.Labels = (spec.Labels ?? []).Where(label => !(isOff && IsSetting(label.Key))).ToDictionary();
        foreach (var setting in settings)
        {
            if (setting.Split('=', 2) is not [var key, var value])
                throw new CommandException(
                    $"invalid setting '{setting}': use KEY=VALUE, such as max=8. For a fixed replica count: docker "
                    + $"service scale {spec.Name}=N");
            if (value.Length == 0)
                spec.Labels.Remove(Prefix + key);
            else
                spec.Labels[Prefix + key] = value;
        }
    }

    private static ScalePolicy? PolicyOf(Types.ServiceSpec spec)
    {
        var (reserved, limit) = (spec.TaskTemplate.Resources?.Reservations ?? new(), spec.TaskTemplate.Resources?.Limits ?? new());
        try
        {
            return ScalePolicy.Of(new()
            {
                Annotations = new() { Name = spec.Name, Labels = { spec.Labels! } },
                Replicated = spec.Mode.Replicated is null ? null : new(),
                Task = new() { Resources = new() { Reservations = new() { NanoCpus = reserved.NanoCPUs, MemoryBytes = reserved.MemoryBytes }, Limits = new() { NanoCpus = limit.NanoCPUs, MemoryBytes = limit.MemoryBytes } } },
            });
        }
        catch (FormatException e)
        {
            throw new CommandException(e.Message);
        }
    }
}
