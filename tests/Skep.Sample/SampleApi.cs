using System.Globalization;
using System.Runtime.CompilerServices;
using Skep.Dashboard;
using Skep.Docker;
using Skep.History;
using Skep.View;

namespace Skep.Sample;

/// <summary>Logs and a past for the made-up clusters. Changes are explained, and then not made.</summary>
public sealed class SampleApi(SampleCluster cluster) : IClusterApi
{
    private static readonly string[] s_lines =
    [
        "GET /products/48120 200 12 ms", "GET /products/48121 200 9 ms", "POST /orders 201 48 ms", "GET /health 200 0 ms", "connected to nats://shop_queue:4222", "GET /search?q=lamp 200 31 ms",
    ];

    private static readonly string[] LastWords = ["checkout 5.1 starts", "reading /run/secrets/payment_key", "payment_key: no such file", "cannot take payments without a key, giving up"];

    internal static IReadOnlyList<string> LastWordsOf(ClusterPicture cluster, string task) =>
        cluster.TasksOf(new(task)).Rows is [{ State: TaskState.Running }] ? ["Listening on 0.0.0.0:2368"] : LastWords;

    public async IAsyncEnumerable<LogRow> LogsAsync(string service, string task, int tail, bool follow, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var tasks = cluster.TasksOf(new RowQuery(task, service, Take: 5)).Rows;
        if (tasks.Count == 0)
            yield break;
        var isDying = tasks.Any(row => row.State == TaskState.Failed);
        for (var i = 0; i < (isDying ? LastWords.Length : 60); i++)
        {
            var row = tasks[i * 7 % (isDying ? 1 : tasks.Count)];
            var time = SampleCluster.Morning.AddSeconds((isDying ? -20 : -180) + (i * 3));
            yield return new LogRow(time.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture), row.Id, row.Name, isDying && i > 1, isDying ? LastWords[i] : s_lines[i * 5 % s_lines.Length]);
        }
        if (follow)
            await Task.Delay(Timeout.Infinite, cancellation);
    }

    public Task<IReadOnlyList<HistoryEntry>> HistoryAsync(HistoryQuery query, CancellationToken cancellation) => Task.FromResult(query.Choose(((HistoryEntry[])
    [
        .. cluster.Nodes.Select((node, index) => new HistoryEntry { At = SampleCluster.Morning.AddDays(-30).AddSeconds(index * 20), Kind = "node", Name = node.Name, What = "joined", Node = node.Name }),
        new() { At = SampleCluster.Morning.AddHours(-19), Kind = "service", Name = "shop_search", What = "update", By = "ada", From = "10.0.9.4", Why = "image registry.example.com/shop/search:4.1 → 4.2" },
        new() { At = SampleCluster.Morning.AddHours(-19).AddMinutes(1), Kind = "service", Name = "shop_search", What = "updated", Service = "shop_search" },
        new() { At = SampleCluster.Morning.AddMinutes(-52), Kind = "node", Name = "h7", What = "down", Node = "h7", Why = "heartbeat failure" },
        new() { At = SampleCluster.Morning.AddMinutes(-52), Kind = "task", Name = "shop_web.4", What = "moved", Service = "shop_web", Node = "h7", To = "h4", More = 6 },
        new() { At = SampleCluster.Morning.AddMinutes(-31), Kind = "service", Name = "shop_checkout", What = "update", By = "grace", Why = "image registry.example.com/shop/checkout:5.0 → 5.1" },
        new() { At = SampleCluster.Morning.AddMinutes(-30), Kind = "task", Name = "shop_checkout.1", What = "failed", Service = "shop_checkout", Node = "h4", Why = "task: non-zero exit (1)", More = 22 },
        new() { At = SampleCluster.Morning.AddMinutes(-4), Kind = "manager", Name = "h3", What = "unreachable", Node = "h3" },
    ]).Select((entry, index) => entry with { Position = index + 1 }).Reverse()));

    public Task<ServiceVersion> VersionAsync(string service, CancellationToken cancellation)
    {
        var row = cluster.ServicesOf(new RowQuery(Service: service)).Rows[0];
        return Task.FromResult(new ServiceVersion(
            row.UpdatedAt,
            [
                new("Image", [row.Image]),
                new("Tasks", [row.Wanted.ToString(CultureInfo.InvariantCulture)]),
                new("Environment", ["LOG_LEVEL", "PAYMENT_URL", "SMTP_HOST"]),
                new("Secrets", ["payment_key", "shop_tls as /tls/key"]),
                new("Mounts", ["volume shop_images at /var/lib/images"]),
                new("Networks", ["shop_default"]),
                new("Limits", ["1 core", "1 GB of memory"]),
                new("Placement", ["node.labels.disk==ssd"]),
                new("Updates", ["2 at a time, 10 s apart, start-first; roll back on failure"]),
            ],
            [new("Image", [SampleCluster.VersionBefore(row.Image)], [row.Image]), new("Environment", ["PAYMENT_URL"], ["PAYMENT_URL (changed)", "SMTP_HOST"])]));
    }

    public Task<RowPage<DataRow>> DataAsync(RowQuery query, CancellationToken cancellation)
    {
        var web = cluster.Services.Take(2).Select(service => new ServiceName(service.Id, service.Name)).ToList();
        return Task.FromResult(new RowPage<DataRow>(4,
        [
            new("secret", "payment_key", SampleCluster.Morning.AddDays(-40), IsMissing: true, [web[^1]]),
            new("secret", "shop_tls", SampleCluster.Morning.AddDays(-12), IsMissing: false, web),
            new("config", "nginx.conf", SampleCluster.Morning.AddDays(-3), IsMissing: false, [web[0]]),
            new("volume", "shop_images", null, IsMissing: false, []),
        ]));
    }

    public Task<ChangePlan> PlanAsync(ChangeRequest request, CancellationToken cancellation) => Task.FromResult(request.Action switch
    {
        "scale" => new ChangePlan($"Scale to {request.Replicas}?", $"There will be {request.Replicas} tasks.", $"Scale to {request.Replicas}", 1),
        "image" => new ChangePlan("Change the image of shop_web?", $"shop_web will be updated to {request.Image} instead of registry.example.com/shop/web:7.3. Tasks are replaced 2 at a time, 10 s apart. Each new task starts before the old one stops. If a new one fails, the update stands still, and the others stay as they are.", "Use this image", 1),
        "drain" => new ChangePlan("Drain h4?", "h4 gets no new tasks. Its 11 tasks will be stopped, and replicated ones rescheduled on other eligible nodes.", "Drain", 1),
        _ => new ChangePlan("Restart shop_web?", "All tasks of shop_web are replaced by new ones with the same settings. Tasks are replaced 2 at a time, 10 s apart. Each new task starts before the old one stops.", "Restart", 1),
    });

    public Task ChangeAsync(ChangeRequest request, Asker? asker, CancellationToken cancellation) => Task.CompletedTask;
}
