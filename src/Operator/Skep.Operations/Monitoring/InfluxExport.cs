using Skep.Client;

namespace Skep.Operations.Monitoring;

/// <summary>Reads the cluster's figures and other metrics, and passes them on as InfluxDB's lines.</summary>
/// <param name="targets">The URLs of metrics in Prometheus' format.</param>
public sealed class InfluxExport(OperationContext context, DockerApi api, IReadOnlyList<Uri> targets, Func<IEnumerable<string>,
    Task> write)
{
    /// <summary>With --once there is no next time, so the same points are tried again after these pauses.</summary>
    private static readonly TimeSpan[] Pauses = [TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3)];

    public async Task OnceAsync(CancellationToken cancellation)
    {
        foreach (var pause in Pauses)
        {
            try
            {
                await RoundAsync(cancellation);
                return;
            }
            catch (CommandException)
            {
                await Task.Delay(pause, cancellation);
            }
        }
        await RoundAsync(cancellation);
    }

    /// <summary>Goes on after failures. Each new failure is told once.</summary>
    public async Task RepeatAsync(TimeSpan interval, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(interval);
        var told = "";
        do
        {
            try
            {
                await RoundAsync(cancellation);
                told = "";
            }
            catch (CommandException e)
            {
                if (e.Message != told)
                    context.Errors.WriteLine("skep: " + (told = e.Message).ReplaceLineEndings(" ") + "; retrying");
            }
        }
        while (await timer.WaitForNextTickAsync(cancellation));
    }

    private async Task RoundAsync(CancellationToken cancellation)
    {
        using var client = MetricsPoints.NewClient();
        var now = context.Clock.GetUtcNow();
        await write(await SwarmPoints.ReadAsync(api, now, cancellation));
        CommandException? failure = null;
        foreach (var target in targets)
        {
            try
            {
                foreach (var one in await MetricsPoints.EachOfAsync(target, cancellation))
                    await write(await MetricsPoints.ReadAsync(client, one, now, cancellation));
            }
            catch (CommandException e)
            {
                // A host that is down must not hide the others.
                failure = e;
            }
        }
        if (failure is not null)
            throw failure;
    }
}
