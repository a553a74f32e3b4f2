using Skep.Client;
using Skep.Hosts;

namespace Skep.Operations.Clusters;

/// <summary>The text that an apply writes as it goes.</summary>
internal sealed class ApplyReport(OperationContext context, ClusterSpec spec)
{
    /// <summary>In larger clusters, only the steps on managers are reported. Every failure is listed at the end.</summary>
    private const int FewHosts = 50;

    private readonly long _began = context.Clock.GetTimestamp();
    private readonly int _width = Math.Min(32, spec.Hosts.Select(host => host.Target.ToString().Length).DefaultIfEmpty(20).Max());

    public TimeSpan Elapsed => context.Clock.GetElapsedTime(_began);

    /// <param name="host">Null for the cluster as a whole.</param>
    public void Step(SshTarget? host, string text)
    {
        if (host is null || spec.Size <= FewHosts || spec.Managers.Any(manager => manager.Target == host))
            Line(host, text);
    }

    /// <summary>A step that is reported in a cluster of any size.</summary>
    public void Line(SshTarget? host, string text)
    {
        lock (context.Output)
            context.Report(FormattableString.Invariant($"{Elapsed.TotalSeconds,6:0.0}  {$"{host}".PadRight(_width)}  {text}"));
    }

    public void Changes(string heading, IEnumerable<PlannedChange> changes)
    {
        context.Report(heading);
        foreach (var (subject, text) in changes)
            context.Report($"  {subject.PadRight(_width)}  {text}");
    }

    public void Summary(int managers, int workers, int failures, IReadOnlyDictionary<Phase, TimeSpan> times)
    {
        var outcome = failures > 0 ? $"{Amounts.Say((failures, "host"))} failed."
            : times.Count == 0 ? "No host needed a change."
            : Duration(times);
        context.Report($"\nThe cluster has {Amounts.Say((managers, "manager"))} and {Amounts.Say((workers, "worker"))}. {outcome}");
    }

    /// <param name="isStopped">Whether a failure has kept other hosts from being changed.</param>
    /// <returns>The operation's error; null without failures.</returns>
    public string? Failures(IReadOnlyDictionary<string, string> failures, bool isStopped, string retry)
    {
        if (failures.Count == 0)
            return null;
        context.Report("");
        foreach (var (host, reason) in failures)
            context.Report($"{host}: {reason}");
        return $"{failures.Count} of {spec.Size} hosts failed; see the errors above. "
            + $"{(isStopped ? "No further host was drained or restarted. " : "")}To retry: {retry}";
    }

    private string Duration(IReadOnlyDictionary<Phase, TimeSpan> times)
    {
        var phases = times
            .GroupBy(time => NameOf(time.Key), time => time.Value.TotalSeconds)
            .Where(seconds => seconds.Sum() >= 0.1)
            .Select(seconds => FormattableString.Invariant($"{seconds.Key} {seconds.Sum():0.0} s"));
        var details = string.Join(", ", phases) is { Length: > 0 } list ? $" ({list})" : "";
        return FormattableString.Invariant($"Done in {Elapsed.TotalSeconds:0.0} s{details}.");
    }

    private static string NameOf(Phase phase) => phase switch
    {
        Phase.Engine => "engines",
        Phase.WireGuard or Phase.Peers => "WireGuard",
        Phase.Ports or Phase.Firewall => "firewall",
        Phase.Skepd or Phase.Certificates or Phase.Settings => "skepd",
        Phase.SystemImage => "system image",
        Phase.Init => "the cluster",
        Phase.JoinManager => "managers",
        Phase.JoinWorker => "workers",
        Phase.Wrapper => "host access",
        Phase.Replicas => "replicated volumes",
        Phase.Node => "labels",
        Phase.Promotion or Phase.Demotion => "roles",
        Phase.Manager or Phase.Worker => "upgrades and restarts",
        _ => "removals",
    };
}
