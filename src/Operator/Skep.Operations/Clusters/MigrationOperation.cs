using System.Globalization;
using Skep.Client;
using Skep.Hosts;

namespace Skep.Operations.Clusters;

/// <param name="Path">The request to skepd.</param>
public sealed record MigrationDirection(string Command, string Path, string OldManager, string NewManager)
{
    public static MigrationDirection Adopt { get; } = new("adopt", "/skep/adopt", "the engine", "skepd");

    public static MigrationDirection Return { get; } = new("return-to-stock", "/skep/return", "skepd", "the engine");

    public bool IsAdoption => this == Adopt;
}

/// <summary>Replaces stock managers by skepd, or the reverse. skepd does the work.</summary>
public sealed class MigrationOperation(OperationContext context, MigrationDirection direction, bool isDryRun)
{
    /// <summary>Migrates all managers over ssh.</summary>
    /// <param name="packages">The folder with skepd's packages; null for the default places.</param>
    /// <returns>The automation that starts or ends, and the containers with the Docker socket.</returns>
    public async Task<Types.ExchangeReport> RunOnAllAsync(IReadOnlyList<SshTarget> managers, string? packages,
        CancellationToken cancellation)
    {
        using var ssh = context.Ssh.Open();
        var exchange = new ClusterExchange(managers, ssh, PackageFolder.Find(packages), context.AskUnlockKeyText, Confirm,
            context.Report);
        await (direction.IsAdoption ? exchange.AdoptAsync(isDryRun, cancellation) : exchange.ReturnAsync(isDryRun, cancellation));
        return new() { Automation = [.. exchange.Automation], SocketHolders = [.. exchange.Holders] };
    }

    /// <summary>Migrates the only manager, through its API.</summary>
    public async Task<Types.ExchangeReport> RunAsync(CancellationToken cancellation)
    {
        using var api = context.Connect();
        if (await api.FindSkepdAsync(cancellation) is null)
            throw new CommandException(
                "this socket belongs to the engine, not to skepd. Install skepd on this host, or pass its socket with -H");
        var takenAt = SocketTakenAt();
        var skepd = new ExchangedManager(api, direction.Path, context.AskUnlockKeyText);
        var plan = await skepd.LookAsync(cancellation);
        Show(plan);
        if (!isDryRun && ObstaclesOf(plan).ToList() is [_, ..] obstacles)
            throw new CommandException($"nothing was changed. {string.Join(' ', obstacles)}");
        // An obstacle may be that there is no engine to ask.
        var holders = plan.Obstacles.Count > 0 ? [] : await SocketHolders.FindAsync(api, takenAt, direction.IsAdoption, cancellation);
        var result = plan;
        if (!isDryRun)
        {
            Confirm(plan);
            result = await skepd.ExchangeAsync(cancellation);
            if (direction.IsAdoption)
                await SocketHolders.RestartOwnAsync(api, holders, cancellation);
            context.Report(string.Create(CultureInfo.InvariantCulture, $"""
                Done. {direction.NewManager} manages the cluster, which had no manager for {result.AwaySeconds:0.0} s.
                The previous manager's files are kept on that host in {result.Backup}
                """));
        }
        foreach (var holder in holders)
            context.Report(ExchangeNotes.Of(holder, direction.IsAdoption));
        return result with { SocketHolders = holders };
    }

    private void Confirm(Types.ExchangeReport plan) => context.Proceed(isDryRun: false, asks: plan.Automation.Count > 0);

    /// <summary>For a remote manager the time is unknown, and every container with the socket is listed.</summary>
    private long? SocketTakenAt() =>
        DockerEndpoint.Find(context.Host).Address.StartsWith("unix://", StringComparison.Ordinal) ? SocketHolders.TakenAtHere()
        : direction.IsAdoption ? long.MaxValue
        : 0;

    private IEnumerable<string> ObstaclesOf(Types.ExchangeReport plan) => plan.OtherManagers.Count == 0 ? plan.Obstacles
        : plan.Obstacles.Append(
            $"The cluster has other managers: {string.Join(", ", plan.OtherManagers)}. Migrate them together: skep "
            + $"cluster {direction.Command} --all USER@HOST ...");

    private void Show(Types.ExchangeReport plan)
    {
        context.Report($"cluster {plan.ClusterID}, managed by {direction.OldManager} at {plan.ManagerAddr}");
        context.Report(Amounts.OfCluster(plan.Services, plan.Tasks, plan.Nodes, plan.Secrets, plan.Configs, plan.Networks));
        context.Report(string.Create(CultureInfo.InvariantCulture,
            $"{direction.NewManager} takes over at the same address. The cluster has no manager for about "
            + $"{plan.ExpectedSeconds:0} s. Containers keep running."));
        foreach (var line in ExchangeNotes.Of(plan, direction.IsAdoption))
            context.Report(line);
        foreach (var text in ObstaclesOf(plan))
            context.Report($"to do first: {text}");
    }
}
