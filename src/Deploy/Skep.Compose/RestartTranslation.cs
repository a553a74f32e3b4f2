using System.Globalization;

namespace Skep.Compose;

/// <summary>Decides whether a service is a job, and when its tasks are restarted.</summary>
internal static class RestartTranslation
{
    /// <summary>It ends by itself: somebody waits for that, or nobody wants it back.</summary>
    public static bool IsJob(Model.Service service, bool isAwaited) =>
        service.Deploy?.Mode is "replicated-job" or "global-job" || isAwaited
            || (service is { Restart: "no", Ports: null or { Count: 0 } } && service.Deploy?.RestartPolicy is null);

    /// <summary>For a service with a schedule. A server that must keep running gets a rolling restart instead.</summary>
    public static bool IsCronJob(ServiceContext context)
    {
        var service = context.Service;
        var policy = service.Deploy?.RestartPolicy is { } given ? given.Condition ?? "any" : service.Restart;
        var keepsRunning = policy is "always" or "unless-stopped" or "any";
        if (RouteTranslation.HasAddress(service) ? keepsRunning || string.IsNullOrEmpty(policy) : keepsRunning && service.Ports is { Count: > 0 })
        {
            context.Note("x-schedule", "this is a long-running service with a port or route, "
                + "so the schedule restarts it instead of running it as a job");
            return false;
        }
        if (keepsRunning)
            context.Note("x-schedule",
                "the service has no port or route, so it becomes a job that runs only when it is due");
        return true;
    }

    /// <summary>Whether an exit with 0 does not mean that its work is done. See <see cref="WantedService.RestartsAlways"/>.</summary>
    public static bool RestartsAlways(ServiceContext context) =>
        context.Service.Restart is { Length: > 0 } || context.Service.Deploy?.RestartPolicy is not null || IsServer(context)
            || context.Image?.HasHealthCheck == true;

    public static RestartPolicy PolicyOf(ServiceContext context, bool isJob, bool isScheduled)
    {
        if (context.Service.Deploy?.RestartPolicy is { } given)
        {
            return new()
            {
                Condition = ConditionOf(given.Condition),
                Delay = ComposeValue.Duration(given.Delay),
                MaxAttempts = given.MaxAttempts,
                Window = ComposeValue.Duration(given.Window),
            };
        }
        return context.Service.Restart?.Split(':') switch
        {
            ["no"] => new() { Condition = "none" },
            ["on-failure", var text] => OnFailure(context, isJob, ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var attempts)
                ? attempts
                : throw new FormatException(
                    $"restart: '{text}' is not a number of retries. Use a value such as on-failure:3")),
            ["on-failure"] => OnFailure(context, isJob, attempts: null),
            _ when isScheduled => new() { Condition = "on-failure", MaxAttempts = 3 },
            // Untrusted nodes come and go, and each lost one costs an attempt.
            _ when isJob && context.IsForUntrusted => new() { Condition = "on-failure", MaxAttempts = 3 },
            // As in Compose, a migration runs once.
            _ when isJob => new() { Condition = "none" },
            _ => new() { Condition = "any" },
        };
    }

    /// <summary>Compose also accepts the values of the restart key here.</summary>
    private static string ConditionOf(string? given) => given switch
    {
        null or "" or "any" or "always" or "unless-stopped" => "any",
        "no" or "none" => "none",
        "on-failure" => given,
        _ => throw new FormatException($"deploy.restart_policy.condition: '{given}' is not valid. Use any, on-failure or none"),
    };

    /// <summary>A server exits with 0 when it is stopped for a failed health check or a reboot, and must come back.</summary>
    private static RestartPolicy OnFailure(ServiceContext context, bool isJob, ulong? attempts)
    {
        if (isJob || context.IsLegacy || !IsServer(context))
            return new() { Condition = "on-failure", MaxAttempts = attempts };
        context.Note("restart",
            "the service is restarted even when it exits with code 0, which a failed health check or a reboot can cause");
        return new() { Condition = "any", MaxAttempts = attempts };
    }

    private static bool IsServer(ServiceContext context) =>
        context.Service is { Ports.Count: > 0 } or { Healthcheck: { Disable: false, Test: [not "NONE", ..] } }
            || RouteTranslation.HasAddress(context.Service);
}
