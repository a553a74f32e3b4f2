using Skep.Client;
using Skep.Docker;
using Skep.Operations.Data;
using Skep.Stacks.Engine;
using Skep.Volumes.Moving;

namespace Skep.Operations.Deploy;

/// <summary>What the leader runs after a command was killed. The context's connection has that command's role.</summary>
public static class AbandonedOperations
{
    /// <inheritdoc cref="ReleaseRecovery.RunAsync" path="/param"/>
    public static async Task<RecoveryOutcome> RollBackAsync(
        OperationContext context, string project, string digest, CancellationToken cancellation)
    {
        using var api = context.Connect();
        var deploy = Projects.ProjectContext.Of(context, api, new LineProgress(context.Report));
        // The registry logins of the leader's host are not that user's. Updated services keep their own.
        var forLeader = ForLeader(deploy) with
        {
            OpenEngines = null,
            FindCredentials = (registry, stop) => registry == BuiltInRegistry.Address
                ? deploy.FindCredentials(registry, stop)
                : Task.FromResult<RegistryCredentials?>(null),
        };
        return await new ReleaseRecovery(forLeader, project).RunAsync(digest, cancellation);
    }

    public static async Task<RecoveryOutcome> StartServicesAsync(
        OperationContext context, IReadOnlySet<string> volumes, CancellationToken cancellation)
    {
        using var api = context.Connect();
        var session = new VolumeSession(context, api, new() { StartsRegistry = false });
        return await new PauseRecovery(session.Context with { Deploy = ForLeader(session.Context.Deploy) })
            .RunForLeaderAsync(volumes, cancellation);
    }

    private static DeployContext ForLeader(DeployContext deploy) => deploy with { User = "the leader", IsRecovery = true };
}
