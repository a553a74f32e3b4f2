using System.Globalization;
using Skep.Client;
using Skep.Edge.Probes;
using Skep.Routes;
using Skep.Simulation.Deployments.Cluster;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Simulation.Deployments.Routing;

/// <summary>Visitors of a <see cref="Site"/>. The proxy's real code counts, judges and stores how their requests end.</summary>
internal sealed class SimulatedProxy(SimulatedCluster cluster)
{
    private const int TicksPerRound = 8;

    private readonly Dictionary<Container, TimeSpan> _startedAt = [];

    /// <summary>For each route, twice a second.</summary>
    public Func<Route, int> Requests { get; set; } = _ => 2;

    public bool IsRelease030 { get; set; }

    public bool IsStopped { get; set; }

    public async Task RunAsync(DockerApi api)
    {
        cluster.ContainerStarting += container => _startedAt[container] = cluster.Loop.Now;
        // No two clocks need to agree.
        var clock = new ShiftedClock(cluster.Clock.ForProcess(() => true), cluster.Between(-3600, 3600));
        var (answers, store) = (new RouteAnswers(clock), new ProbeStore(api));
        var sampler = new AnswerSampler(_ => Task.FromResult(IsRelease030 ? null : answers.Take()), clock);
        List<LinkFailure> links = [];
        for (var tick = 0; !IsStopped; tick++)
        {
            var services = cluster.State.Services.Values.ToList();
            var routes = new RouteTable(services.Select(service => service.Spec.Annotations)
                .Select(service => RoutedService.Of(FullName.Short(service.Name), service.Labels)).OfType<RoutedService>()).Routes;
            foreach (var route in routes.SelectMany(route => Enumerable.Repeat(route, Requests(route))))
                answers.Add(route, StatusOf(route), clock.GetTimestamp());
            var isRound = tick % TicksPerRound == 0;
            if (isRound)
                links = [.. cluster.Hosts.Where(host => !host.IsUp).Select(LinkTo)];
            await sampler.SampleAsync(isRound ? [new("", "", "")] : null);
            var refused = routes.Where(route => StatusOf(route) == FailingRoute.NoConnection)
                .Select(route => new ProbeFailure(route.Service, route.Port, ProbeFailure.Refused, default));
            var probes = new RouteProbes(services.Max(service => service.Meta.Version.Index), [.. refused]);
            await store.WriteAsync(probes with { Routes = [.. sampler.Failures], Links = links }, clock.GetUtcNow(), default);
            await cluster.Loop.Delay(TimeSpan.FromSeconds(0.5));
        }
    }

    private static string Variable(Container container, string name) =>
        container.Task.Spec.Spec.Container.Env.Select(entry => entry.Split('=', 2)).First(entry => entry[0] == name)[1];

    private static LinkFailure LinkTo(SimulatedHost host) => new("", host.NodeId, LinkFailure.Overlay, default);

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private int StatusOf(Route route)
    {
        if (route.Port != 80 || Running(route.Service) is not { } web
            || (cluster.Loop.Now - _startedAt[web]).TotalSeconds < Number(Variable(web, "BOOT")))
            return FailingRoute.NoConnection;
        if (Running($"{Site.Name}_db") is not { } db || Variable(db, "PASSWORD") != "right")
            return 503;
        return Variable(web, "ANSWER").Split('=') is [var host, var status] && route.Rule.Hosts.Contains(host) ? Number(status) : 200;
    }

    private Container? Running(string service) =>
        cluster.Containers.FindLast(one => one is { IsRunning: true, IsWanted: true } && FullName.Short(one.Service) == service);

    private sealed class ShiftedClock(TimeProvider clock, TimeSpan offset) : TimeProvider
    {
        public override long TimestampFrequency => clock.TimestampFrequency;

        public override long GetTimestamp() => clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow() + offset;
    }
}
