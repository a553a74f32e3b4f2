using Skep.Routes;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Simulation.Deployments.Tenants;

/// <summary>Two deployers and a namespace share nodes, networks, a volume and a middleware, and act at random.</summary>
internal sealed class TenantSequence
{
    private const int Steps = 24;

    /// <summary>Long enough for a backup that is due every minute.</summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(90);

    private readonly Team _shop = new("shop", "deployer:shop", 8001);
    private readonly Team _blog = new("blog", "deployer:blog", 8002);
    private readonly Team _namespace = new("shop", "developer@team", 8003);
    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly int _seed;
    private readonly Random _random;
    private readonly TenantMutant _mutant;
    private readonly SimulatedCluster _cluster;
    private readonly VolumeWorld _world;
    private readonly TenantReferee _referee;

    public TenantSequence(int seed, TenantMutant mutant, TextWriter? trace = null)
    {
        (_seed, _random, _mutant) = (seed, new Random(seed), mutant);
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace));
        _world = new(_cluster, isStock: false, new VolumeMutant(), Violate);
        _referee = new(_world, Teams, Violate);
    }

    private Team[] Teams => [_shop, _blog, _namespace];

    public SequenceResult Run()
    {
        _loop.RunToEnd(LiveAsync, TimeSpan.FromHours(6));
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts) { Option = "--tenants" };
    }

    private async Task LiveAsync()
    {
        await SetUpAsync();
        for (var step = 0; step < Steps; step++)
        {
            var team = Pick([_shop, .. Teams]);
            // Within a Compose file, the name shop means the own project for two of them.
            var other = team == _blog ? Pick([_shop, _shop, _namespace]) : _blog;
            await _referee.WatchAsync(team, async () =>
            {
                var version = _cluster.State.Version;
                await ActAsync(team, other);
                await _loop.Delay(_cluster.State.Version == version ? TimeSpan.Zero : s_settling);
            });
            await RestartAsync(other);
        }

        // shop may be refused at first, because blog uses its middleware. blog's volume stays while shop mounts it.
        await _referee.WatchAsync(_shop, CommandsOf(_shop).RemoveAsync);
        foreach (var team in (Team[])[_namespace, _blog, _shop, _blog])
            await _referee.WatchAsync(team, async () => Require(await CommandsOf(team).RemoveAsync()));
        string[] volumes = ["shop_data", "blog_data", "ns.team.shop_data"];
        Require(_cluster.Hosts.SelectMany(host => host.Volumes.Keys).Intersect(volumes)
            .Concat(_cluster.State.Services.Values.Select(service => service.Spec.Annotations.Name))
            .Select(name => $"{name} is left").FirstOrDefault());
    }

    private async Task SetUpAsync()
    {
        await _cluster.StartAsync();
        await _world.Api.SendAsync(new("POST", "/skep/namespaces/create", """{"Name":"team"}"""));
        foreach (var network in (string[])["shared", EdgeNames.Network])
            await _world.Api.SendAsync(new("POST", "/networks/create", $$"""{"Name":"{{network}}","Driver":"overlay"}"""));
        foreach (var volume in (string[])["shop_old", "blog_old", "ns.team.shop_old"])
            _cluster.Hosts[0].EnsureVolume(volume);
        await _world.EnableBackupsAsync();
        _loop.Start(() => new VolumeProcess(_world, "volume schedule").RunAsync(async (context, cancellation) =>
            await new BackupScheduler(context,
                await ClusterStorage.ReadAsync(context, cancellation)).RunAsync(cancellation)));

        foreach (var edit in (Edit[])[Edits.DefinesMiddleware, Edits.Borrows])
            _shop.File = _shop.Edited(edit.Patch, _blog);
        foreach (var team in (Team[])[_blog, _shop])
            Require(await new TeamCommands(_cluster, team, _world.Api.SendAsync, Violate)
                .DeployAsync(team.Edited(Edits.Routed.Patch, team)));
        Require(await CommandsOf(_namespace).DeployAsync(_namespace.File));
        await _loop.Delay(s_settling);
    }

    private async Task ActAsync(Team team, Team other)
    {
        var (commands, raw) = (CommandsOf(team), new RawRequests(_cluster, team, other));
        var suspect = Pick(Array.FindAll(Edits.Suspect, edit => !edit.IsShops || team == _shop));
        switch (_random.Next(16))
        {
            case < 2:
                Require(Count("harmless edit", await commands.DeployAsync(team.Edited(Pick(Edits.Harmless).Patch, other))));
                break;
            case < 5:
                // The next deployment takes it back.
                var file = team.File;
                Count("suspect edit", await commands.DeployAsync(team.Edited(suspect.Patch, other)));
                team.File = file;
                break;
            case 5: Count("rollback", await commands.RollBackAsync()); break;
            case 6: Require(Count("backup", await commands.BackUpAsync())); break;
            case < 10: await SendAsync(team, raw.AgainstOther(_random)); break;
            default: await SendAsync(team, raw.Write(suspect)); break;
        }
        foreach (var read in raw.Reads())
            await SendAsync(team, read);
    }

    /// <summary>A task of another team that waits for the node may take its place meanwhile.</summary>
    private async Task RestartAsync(Team team)
    {
        var name = team.NameOf("web");
        if (_cluster.State.Tasks.All.All(task => task.State != Wire.TaskState.Pending))
            return;
        foreach (var replicas in (ulong[])[0, 1])
        {
            await _world.Api.SendAsync(RawRequests.Scale(_cluster.FindService(name)!, replicas));
            await _loop.Delay(TimeSpan.FromSeconds(20));
        }
        if (!_cluster.Containers.Exists(container => container.Service == name && container.IsRunning))
            Violate(Invariant.Restartable, $"{name} does not start again");
    }

    private async Task<ApiResponse> SendAsync(Team team, ApiRequest request)
    {
        var response = await _mutant.SendAsync(request with { Permit = team.Permit }, team, _world.Api.SendAsync);
        if (request.IsWrite)
            _cluster.Trace.Write($"      {team}: {request.Method} {request.Target} {request.Body} -> {response.Body.Trim()}");
        if (response.DeniedBy is { } rule)
            _counts.Add($"refused by the rule {rule}");
        _referee.CheckResponse(team, request, response);
        return response;
    }

    private TeamCommands CommandsOf(Team team) => new(_cluster, team, request => SendAsync(team, request), Violate);

    private string? Count(string command, string? error)
    {
        _counts.Add($"{command}: {(error is null ? "succeeded" : "refused or failed")}");
        return error;
    }

    private void Require(string? error)
    {
        if (error is not null)
            Violate(Invariant.Finishes, error);
    }

    private void Violate(string invariant, string message)
    {
        if (_mutant.Counts(invariant))
            _loop.Fail(invariant, message);
    }

    private T Pick<T>(T[] items) => items[_random.Next(items.Length)];
}
