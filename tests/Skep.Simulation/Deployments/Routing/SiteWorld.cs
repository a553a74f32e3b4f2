using System.Text.Json;
using Skep.Api.Swarm.View;
using Skep.Client;
using Skep.Docker.Access;
using Skep.Planning;
using Skep.Routes;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Engine;
using Skep.Stacks.Engine;
using Xunit;

namespace Skep.Simulation.Deployments.Routing;

/// <summary>A cluster with a proxy and release 1 of a <see cref="Site"/>, for scripted cases.</summary>
internal sealed class SiteWorld
{
    private readonly EventLoop _loop = new();
    private readonly InMemoryApi _api;
    private string _lastPath = "";

    private SiteWorld(int seed, bool isStock, Permit permit)
    {
        Cluster = new(_loop, new Random(seed), new Trace(_loop, null));
        (_api, User, Proxy) = (new(Cluster, isStock), permit, new(Cluster));
    }

    public SimulatedCluster Cluster { get; }

    public Permit User { get; }

    public SimulatedProxy Proxy { get; }

    /// <summary>Until then, the manager refuses connections.</summary>
    public TimeSpan RestartsUntil { get; set; }

    /// <summary>Whether an admin gets the answers of skep why, which the API would compute on the thread pool.</summary>
    public bool AnswersWhy { get; set; }

    public List<string> Output { get; } = [];

    /// <summary>Runs a case with several seeds: with both kinds of managers, as a deployer, and in a namespace.</summary>
    public static void Run(Func<SiteWorld, Task> script, int seeds = 4, string project = Site.Name)
    {
        Permit[] permits = [Permit.All, Permit.All, Permit.Parse($"deployer:{project}"), Permit.Parse("developer@team")];
        for (var seed = 0; seed < seeds; seed++)
        {
            var world = new SiteWorld(seed, isStock: seed % permits.Length == 1, permits[seed % permits.Length]);
            world._loop.RunToEnd(async () =>
            {
                await world.StartAsync();
                await script(world);
            }, TimeSpan.FromHours(1));
            Assert.True(world._loop.Failure is null, $"seed {seed}: {world._loop.Failure?.Message}\n{string.Join('\n', world.Output)}");
        }
    }

    /// <summary>That of a new command.</summary>
    public DeployContext NewContext() => new(Connect(User), Cluster.Clock.ForProcess(() => true), new LineProgress(Output.Add))
    {
        NewId = Cluster.NewId,
        FindCredentials = (_, _) => Task.FromResult<RegistryCredentials?>(null),
    };

    public async Task<DeployPlan> DeployAsync(Site site, bool checksRoutes = true)
    {
        await PauseAsync();
        return await new DeployEngine(NewContext()).DeployAsync(site.ToDeployment(), new() { ChecksRoutes = checksRoutes }, default);
    }

    public async Task<DeployPlan> RollBackAsync(int? to = null, bool checksRoutes = true)
    {
        await PauseAsync();
        return await new DeployEngine(NewContext()).RollBackAsync(Site.Name, to, new() { ChecksRoutes = checksRoutes }, default);
    }

    public DockerApi Connect(Permit permit) => DockerApi.Connect(
        new ClientConnection(Cluster, request => _loop.Now < RestartsUntil
            ? throw new HttpRequestException(HttpRequestError.ConnectionError, "connection refused")
            : AnswersWhy && request.Path.Split('/') is ["", "skep", "view", "why", var id] ? Task.FromResult(Why(id))
            : UsesThreadPool(request) ? Task.FromResult(ApiResponse.Error(503, "unavailable"))
            : _api.SendAsync(request with { Permit = permit })),
        "simulation", new(Cluster.Clock.ForProcess(() => true), RetryPolicy.DefaultTimeout, Output.Add));

    /// <summary>Assert.ThrowsAsync may leave the simulation's thread.</summary>
    public static async Task<CommandException?> FailureOf(Task command)
    {
        try
        {
            await command;
            return null;
        }
        catch (CommandException e)
        {
            return e;
        }
    }

    private ApiResponse Why(string serviceId) => new(200, JsonSerializer.Serialize(
        new StatePicture(Cluster.State.Clone(), _api.Status, Cluster.Clock.Wall).Why(serviceId),
        View.ViewJson.Default.IReadOnlyListProblem));

    /// <summary>With stock managers, the explanation of a failure begins with these two requests.</summary>
    private bool UsesThreadPool(ApiRequest request)
    {
        (var last, _lastPath) = (_lastPath, request.Path);
        return (last, request.Path) is ("/version", "/info") || request.Path.StartsWith("/skep/view", StringComparison.Ordinal)
            || request.Path.EndsWith("/logs", StringComparison.Ordinal);
    }

    private async Task PauseAsync() => await _loop.Delay(Cluster.Between(2, 6));

    private async Task StartAsync()
    {
        await Cluster.StartAsync();
        await _api.SendAsync(new("POST", "/skep/namespaces/create", """{"Name":"team"}"""));
        var admin = User.Namespace.Length > 0 ? Permit.Of("admin", User.Namespace) : Permit.All;
        ApiRequest[] requests =
        [
            new("POST", "/networks/create", $$"""{"Name":"{{EdgeNames.Network}}","Driver":"overlay"}"""),
            new("POST", "/services/create", $$"""{"Name":"{{EdgeNames.Edge}}","TaskTemplate":{"ContainerSpec":{"Image":"server"} } }"""),
        ];
        foreach (var request in requests)
            Assert.Equal(201, (await _api.SendAsync(request with { Permit = admin })).Status);
        _loop.Start(() => Proxy.RunAsync(Connect(admin)));
        // Only an admin gives a project new hostnames.
        await new DeployEngine(NewContext() with { Api = Connect(admin) }).DeployAsync(new Site().ToDeployment(), new(), default);
    }
}
