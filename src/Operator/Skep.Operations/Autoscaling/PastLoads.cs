using System.Globalization;
using System.Text;
using Skep.Client;
using Skep.Client.Objects;
using Skep.Docker;
using Skep.Leader.Scaling;
using Skep.View;

namespace Skep.Operations.Autoscaling;

/// <summary>The load of a service minute by minute: from a Prometheus, or as far as the logs of the agents and the edges' control go back.</summary>
internal sealed class PastLoads(DockerApi api, string service, Uri? prometheus, DateTimeOffset from)
{
    /// <exception cref="CommandException">Nobody knows this past.</exception>
    public async Task<Dictionary<DateTimeOffset, double>> ReadAsync(LoadTarget target, CancellationToken cancellation)
    {
        if (target.Kind == LoadKind.Queue)
            throw new CommandException(
                "a queue reports only its current length. If Prometheus has its history, add: queue= query=QUERY "
                + "prometheus=ADDRESS");
        using var figures = new HttpFigures(TimeSpan.FromSeconds(60));
        var past = (prometheus ?? target.Address) is { } address ? await figures.PastAsync(address, target.QueryOf(service), MinuteOf(from), DateTimeOffset.UtcNow, cancellation) : await LoggedAsync(target, cancellation);
        return past.Count > 0 ? past : throw new CommandException(
            $"no past {target.Kind.ToString().ToLowerInvariant()} metrics for {service}. To record them, run 'skep "
            + "monitor up --prometheus', and pass that server with --prometheus");
    }

    private static DateTimeOffset MinuteOf(DateTimeOffset time) => time.AddTicks(-(time.Ticks % TimeSpan.TicksPerMinute));

    private async Task<Dictionary<DateTimeOffset, double>> LoggedAsync(LoadTarget target, CancellationToken cancellation)
    {
        var (teller, points) = (target.Kind == LoadKind.Requests ? RequestNotes.Service : UsageNotes.Service, new List<(DateTimeOffset At, string Of, double Value)>());
        var tasks = (await api.Services.ListAsync(cancellation, Filter.Name(teller))).Count == 0 ? []
            : await api.Tasks.ListAsync(cancellation, Filter.Service(teller), Filter.DesiredRunning);
        foreach (var task in tasks.Where(task => task.Status.State == TaskState.Running))
        {
            var since = from.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
            var log = await api.Logs.OpenAsync(LogRequest.OfTask(task.ID) with { IncludesStderr = false, Since = since }, cancellation);
            var lines = await log
                .Select(line => (At: DateTimeOffset.Parse(line.Time!, CultureInfo.InvariantCulture),
                    Text: Encoding.UTF8.GetString(line.Text.Span).TrimEnd()))
                .ToListAsync(cancellation);
            points.AddRange(target.Kind == LoadKind.Requests
                ? lines.SelectMany(line => RequestNotes.Read(line.Text).Where(rate => rate.Service == service).Select(rate => (line.At, "", rate.Rate)))
                : UsageNotes.Read(task.NodeID, lines).SelectMany(minute => minute.Tasks.Where(one => one.Service == service).Select(one => (minute.At, one.Task, target.In(new(one.Usage.Cores, one.Usage.Memory))))));
        }
        return points.GroupBy(point => MinuteOf(point.At)).ToDictionary(minute => minute.Key, minute => minute.GroupBy(point => point.Of).Sum(one => one.Max(point => point.Value)));
    }
}
