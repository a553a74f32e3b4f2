using System.Collections.Concurrent;
using System.Security.Cryptography;
using Skep.Planning;

namespace Skep.Stacks.Engine;

/// <summary>All that the engine needs of its surroundings. A simulation replaces each part.</summary>
public sealed record DeployContext(DockerApi Api, TimeProvider Clock, IDeployProgress Progress)
{
    /// <summary>Who deploys, for releases and leases.</summary>
    public string User { get; init; } = $"{Environment.UserName}@{Environment.MachineName}";

    /// <summary>Makes a random ID of letters and digits.</summary>
    public Func<string> NewId { get; init; } = RandomId;

    /// <summary>Finds the credentials for a registry's host; null if there are none.</summary>
    public Func<string, CancellationToken, Task<RegistryCredentials?>> FindCredentials { get; init; } =
        RegistryCredentials.FindAsync;

    /// <summary>Null if the nodes cannot be asked for the output of health checks.</summary>
    public Func<INodeEngines>? OpenEngines { get; init; }

    /// <summary>Whether it cleans up after a killed command for the leader, which never tries a second time.</summary>
    public bool IsRecovery { get; init; }

    /// <summary>When this command first saw each version of a lease. All its steps share this, so it waits only once.</summary>
    internal ConcurrentDictionary<(string Id, ulong Version), long> SeenLeases { get; } = [];

    internal static string RandomId() => RandomNumberGenerator.GetHexString(16, lowercase: true);
}

/// <summary>Hears what a deployment does.</summary>
public interface IDeployProgress
{
    /// <summary>Gets the plan before any change, and again if it has changed while the engine waited for a lease.</summary>
    void Planned(DeployPlan plan);

    /// <summary>Gets a step that is done.</summary>
    void Report(string line);

    /// <summary>Gets what the engine waits for, at every poll.</summary>
    void Waiting(string line);
}

/// <summary>What the user asks of one deployment or rollback.</summary>
public sealed record DeployOptions
{
    public const string NoRouteCheckOption = "--no-route-check";

    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(5);

    public bool IsDryRun { get; init; }

    /// <summary>Whether a release fails that breaks a route. See <see cref="Planning.Routing.RouteWatch"/>.</summary>
    public bool ChecksRoutes { get; init; } = true;

    /// <summary>How long to wait for each service, and for a lease.</summary>
    public TimeSpan Timeout { get; init; } = DefaultTimeout;

    /// <inheritdoc cref="PlanOptions.AbandonedVolumes"/>
    public IReadOnlySet<string> AbandonedVolumes { get; init; } = new HashSet<string>();

    /// <summary>See <see cref="ImageDigests.ToResolve"/> and <see cref="PlanOptions.GitOpsCommit"/>.</summary>
    public bool IsGitOps { get; init; }

    /// <summary>The Git commit that the release records.</summary>
    public string Commit { get; init; } = "";

    /// <summary>How many successful releases to keep from now on; null leaves that as it is.</summary>
    public int? KeepReleases { get; init; }

    /// <summary>The IDs of networks that a preparation removes. The plan does not see them.</summary>
    public IReadOnlySet<string> ReplacedNetworks { get; init; } = new HashSet<string>();

    /// <inheritdoc cref="PlanOptions.Replacement"/>
    public DataReplacement? Replacement { get; init; }

    /// <summary>Whether a preparation stops the containers of docker compose.</summary>
    public bool IsTakeover { get; init; }

    /// <summary>Whether the caller holds and renews the project's lease.</summary>
    public bool IsProjectLocked { get; init; }

    /// <summary>Null for a user who may not start helpers.</summary>
    public IVolumeAccess? Volumes { get; init; }

    /// <summary>They run in this order once the plan is approved, and are undone in reverse.</summary>
    public IReadOnlyList<IPreparation> Preparations { get; init; } = [];

    /// <summary>Called once for each plan that is about to be applied, before any change. It throws to decline.</summary>
    public Func<DeployPlan, CancellationToken, Task> Approve { get; init; } = (_, _) => Task.CompletedTask;
}

/// <summary>The plan has refusals. Nothing was changed.</summary>
public sealed class DeployRefusedException(DeployPlan plan) : CommandException(
    $"cannot {(plan.Restores is null ? "deploy" : "roll back")} {plan.Project}: "
    + string.Join("; ", plan.Refusals.Select(refusal => $"{refusal.Place}: {refusal.Text}")))
{
    public DeployPlan Plan => plan;
}

/// <summary>A deployment has failed after its first write. The message says why, and what runs now.</summary>
public sealed class DeployFailedException(string message) : CommandException(message)
{
    /// <summary>Why it has failed, without what runs now; null if the message has no more than that.</summary>
    public string? Cause { get; init; }

    public override string Reason => Cause ?? Message;

    /// <summary>Whether it has failed because a service with data has crashed.</summary>
    public bool HasCrashedOnData { get; init; }

    /// <summary>Whether the release stays deployed, though one of its services lacks tasks.</summary>
    public bool IsDeployed { get; init; }

    /// <summary>Whether the leader or another command has taken over, so that this one must undo nothing.</summary>
    public bool HasLostLease { get; init; }

    /// <summary>The services that differ from the last successful release, or may.</summary>
    public IReadOnlyList<string> Differences { get; init; } = [];
}
