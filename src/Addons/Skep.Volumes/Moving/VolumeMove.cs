using Skep.View;
using Skep.Volumes.Copying;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Moving;

/// <summary>What a move did.</summary>
/// <param name="Away">How long the services did not run.</param>
public sealed record MoveResult(PassResult Copy, TimeSpan Away);

/// <summary>Moves volumes and their services to another node. The data is copied while the services run; they are stopped for the difference only. Where it was, the data stays as it is.</summary>
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
/// <param name="pause">Stops the services.</param>
/// <param name="credentials">What opens an image's registry for the nodes; null if they need nothing.</param>
/// <param name="tell">Says what is done.</param>
/// <param name="show">Says how far something is.</param>
public sealed class VolumeMove(DockerApi api, string? host, VolumeProgram program, ServicePause pause, Func<string, CancellationToken, Task<RegistryCredentials?>> credentials, Action<string> tell, Action<string> show)
{
    private const int MostPasses = 5;

    /// <summary>A pass that took no longer has left little to do.</summary>
    private static readonly TimeSpan ShortPass = TimeSpan.FromSeconds(3);

    /// <summary>Whether other data in volumes of the same names on the other node may be lost.</summary>
    public bool Replaces { get; init; }

    /// <exception cref="CommandException">It is not done. The message says why, and where the services run.</exception>
    public Task<MoveResult> RunAsync(MovePlan plan, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(plan);
        return NodeWatch.DuringAsync(api, [plan.From, plan.To], stop => MoveAsync(plan, stop), cancellation);
    }

    private async Task<MoveResult> MoveAsync(MovePlan plan, CancellationToken cancellation)
    {
        await using var services = new HelperServices(api, host, program);
        var mounts = plan.Volumes.Select(Helper.MountOf).ToList();
        await using var copy = await services.StartAsync(new("to", plan.To, ["volume", "receive"], mounts), new("from", plan.From, ["volume", "send"], mounts), cancellation);
        if (await copy.AskAsync(LedCopy.Others, cancellation) is { Length: > 0 } others && !Replaces)
            throw new NodeRefusalException($"{plan.To.Description.Hostname} has other data in a volume {string.Join(" and ", others)}",
                "Choose another node, or check that copy and overwrite it with --replace");
        await new ImageTrial(api, credentials).RunAsync(plan, show, cancellation);
        await CopyAsync(copy, cancellation);
        PassResult? result = null;
        var away = await pause.RunAsync(plan, async () =>
        {
            result = await PassAsync(copy, LedCopy.LastPass, "the last changes", cancellation);
            await copy.AskAsync(LedCopy.IsOriginal, cancellation);
        }, () => TurnBackAsync(copy), cancellation);
        return new(result!, away);
    }

    /// <summary>Copies while the services run, until little is left.</summary>
    private async Task CopyAsync(Leader copy, CancellationToken cancellation)
    {
        for (var pass = 1; pass <= MostPasses; pass++)
        {
            var began = TimeProvider.System.GetTimestamp();
            var result = await PassAsync(copy, LedCopy.Pass, pass == 1 ? "copied" : "changes", cancellation);
            if (pass == 1)
                tell($"{Quantities.Size(result.Size)} in {Amounts.Say((result.Files, "file"))} copied");
            if (TimeProvider.System.GetElapsedTime(began) < ShortPass)
                return;
        }
    }

    private static async Task TurnBackAsync(Leader copy)
    {
        try
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(5));
            await copy.AskAsync(LedCopy.IsCopy, limit.Token);
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException)
        {
            // One of the two nodes was lost. The next move asks before it replaces what is there.
        }
    }

    private async Task<PassResult> PassAsync(Leader copy, string pass, string what, CancellationToken cancellation)
    {
        var said = await copy.AskAsync(pass, cancellation, (done, total) => show($"{what}: {Quantities.Size(Math.Min(done, total))} of {Quantities.Size(total)}"));
        return new(Leader.Number(said[0]), Leader.Number(said[1]), Leader.Number(said[2]));
    }
}
