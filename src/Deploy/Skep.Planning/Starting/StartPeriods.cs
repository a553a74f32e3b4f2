using System.Globalization;
using Skep.Planning.Specs;

namespace Skep.Planning.Starting;

/// <summary>
/// Engines kill an unhealthy task, where Compose lets it go on starting. So new tasks get a start period that is as long
/// as the command waits for them. A label keeps the declared values, and only those are compared.
/// </summary>
public static class StartPeriods
{
    /// <summary>
    /// A container label: "GIVEN-PERIOD DECLARED-PERIOD DECLARED-INTERVAL", in nanoseconds. It is not below skep., where
    /// older managers deny deployers the labels that they do not know.
    /// </summary>
    private const string Label = "skep-deploy.start-period";

    private const long Second = 1_000_000_000;
    private const long DefaultStartInterval = 5 * Second;

    /// <summary>A new task gets requests only after its first passed check.</summary>
    private const long QuickStartInterval = Second / 4;

    /// <summary>The container as it was before <see cref="Extend(ContainerSpec, TimeSpan)"/>.</summary>
    public static ContainerSpec Declared(ContainerSpec container)
    {
        if (container.Labels?.GetValueOrDefault(Label) is not { } label)
            return container;
        var copy = ServiceSpecs.Copy(container);
        copy.Labels!.Remove(Label);
        var values = Array.ConvertAll(
            label.Split(' '), text => long.TryParse(text, CultureInfo.InvariantCulture, out var value) ? value : 0);
        // Another period was set by hand.
        if (values is [var given, var period, var interval] && copy.Healthcheck is { } check && check.StartPeriod == given)
            (check.StartPeriod, check.StartInterval) = (period, interval);
        return copy;
    }

    /// <summary>For a deployed service, whose image is not known. A longer period stays.</summary>
    public static ContainerSpec Extend(ContainerSpec container, TimeSpan timeout)
    {
        return container.Healthcheck?.StartPeriod >= Nanoseconds(timeout)
            ? container
            : Extend(container, container.Healthcheck ?? new(), timeout);
    }

    /// <summary>
    /// For a deployed service that starts again after a pause. On the data that it ran on, only the interval of its check
    /// would keep it from its clients. On new data, an early check could pass while the database initializes.
    /// </summary>
    public static ContainerSpec Resume(ContainerSpec container, TimeSpan timeout, bool hasNewData)
    {
        var copy = ServiceSpecs.Copy(hasNewData ? Extend(container, timeout) : container);
        // Only an interval that Skep has set may change: any other would be drift.
        if (copy.Healthcheck is not { StartInterval: > 0 } check || Declared(copy).Healthcheck!.StartInterval != 0)
            return copy;
        var usual = check.Interval > 0 ? Math.Min(check.Interval, DefaultStartInterval) : DefaultStartInterval;
        check.StartInterval = !hasNewData ? Math.Min(check.StartInterval, QuickStartInterval)
            : check.StartInterval == QuickStartInterval ? usual
            : check.StartInterval;
        return copy;
    }

    /// <summary>Changes only a step whose tasks are all new anyway.</summary>
    internal static ServiceStep Extend(ServiceStep step, PlanOptions options)
    {
        var hasNewTasks = step.Action == ServiceAction.Update
            ? step.Changes.Any(change => change.RestartsTasks) || step.Present?.Spec.Replicas() == 0
            : step.IsChange;
        if (!hasNewTasks || step.Spec.IsFileService() || step.Spec.TaskTemplate.ContainerSpec is not { } container
            || ImageCheckOf(step, options) is not { } image)
            return step;
        // Not for a new database, whose check may pass during its initialization.
        var isQuick = step is { Action: ServiceAction.Update, Spec.UpdateConfig.Order: "start-first" };
        var spec = ServiceSpecs.Copy(step.Spec);
        spec.TaskTemplate.ContainerSpec = Extend(container, image, options.Timeout, isQuick);
        return step with { Spec = spec };
    }

    /// <summary>Rollbacks and unchanged files read no image, so the running service stands in for it.</summary>
    /// <returns>Null if nothing suggests a health check.</returns>
    private static HealthConfig? ImageCheckOf(ServiceStep step, PlanOptions options)
    {
        if (step.Wanted.ImageCheck is { } known)
            return known;
        if (step.Spec.HasHealthCheck())
            return new();
        if (step.Present?.Spec.TaskTemplate.ContainerSpec?.Healthcheck is { Test: null or [] } inherited)
            return inherited;
        var isOtherImage = step.Present is { } present ? present.Spec.Image() != step.Spec.Image() : options.Restores is not null;
        return isOtherImage ? new() : null;
    }

    /// <param name="image">What the engine takes for each setting that the container leaves open.</param>
    private static ContainerSpec Extend(ContainerSpec container, HealthConfig image, TimeSpan timeout, bool isQuick = false)
    {
        var copy = ServiceSpecs.Copy(Declared(container));
        var check = copy.Healthcheck ?? new();
        if ((check.Test is [_, ..] ? check.Test : image.Test) is ["NONE", ..] || check.StartPeriod >= Nanoseconds(timeout))
            return copy;

        long? Setting(Func<HealthConfig, long> of) => of(check) > 0 ? of(check) : of(image) > 0 ? of(image) : null;
        var (period, interval) = (Setting(one => one.StartPeriod), Setting(one => one.Interval) ?? DefaultStartInterval);
        var given = Math.Max(period ?? 0, Math.Max(Nanoseconds(timeout), Second));
        (copy.Labels ??= [])[Label] = FormattableString.Invariant($"{given} {check.StartPeriod} {check.StartInterval}");
        // Since Docker 25, this replaces the interval during the start period. It must not delay any check.
        var startInterval = Setting(one => one.StartInterval)
            ?? (isQuick ? QuickStartInterval : period is null ? interval : DefaultStartInterval);
        (check.StartPeriod, check.StartInterval) = (given, Math.Min(interval, startInterval));
        copy.Healthcheck = check;
        return copy;
    }

    private static long Nanoseconds(TimeSpan time) => (long)time.TotalNanoseconds;
}
