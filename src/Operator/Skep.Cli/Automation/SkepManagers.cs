using Skep.Client;

namespace Skep.Cli.Automation;

/// <summary>Only Skep's managers act by themselves.</summary>
internal static class SkepManagers
{
    /// <exception cref="CommandException">The cluster has stock managers.</exception>
    public static async Task RequireAsync(DockerApi api, CancellationToken cancellation)
    {
        if (!await api.IsSkepAsync(cancellation))
            throw new CommandException("this needs Skep's managers, but this is a stock engine. To migrate: skep cluster adopt");
    }

    public static bool ArePaused(Types.Swarm swarm) => IsSet(swarm, Wire.AutomationLabels.Paused);

    public static bool IsSet(Types.Swarm swarm, string label) => Wire.AutomationLabels.FlagOf(swarm.Spec.Labels?.GetValueOrDefault(label)) == true;

    public static Task SetAsync(DockerApi api, string label, bool value, CancellationToken cancellation) =>
        api.Swarm.UpdateAsync(spec => (spec.Labels ??= [])[label] = value ? "true" : "false", cancellation);
}
