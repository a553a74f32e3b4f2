using System.Text.RegularExpressions;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;
using Skep.Stacks.Engine;

namespace Skep.Simulation.Deployments.Names;

/// <summary>An admin deploys and rolls back a project with host access. A deployer and an operator act before and between.</summary>
internal sealed class NameSequence
{
    private const int Steps = 12;

    private static readonly Permit[] s_limited = [Permit.Parse($"deployer:{HomeFile.Name}"), Permit.Parse("operator")];

    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly int _seed;
    private readonly Random _random;
    private readonly NameMutant _mutant;
    private readonly SimulatedCluster _cluster;
    private readonly VolumeWorld _world;
    private readonly NameReferee _referee;

    /// <summary>By the number of their release.</summary>
    private readonly Dictionary<int, HomeFile> _released = [];
    private HomeFile _file = new(1);
    private int _lastVersion = 1;
    private bool _hasForgery;

    public NameSequence(int seed, NameMutant mutant, TextWriter? trace = null)
    {
        (_seed, _random, _mutant) = (seed, new Random(seed), mutant);
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace));
        mutant.Attach(_cluster);
        _world = new(_cluster, isStock: false, mutant, Violate);
        _referee = new(_cluster, Violate);
    }

    public SequenceResult Run()
    {
        _loop.RunToEnd(LiveAsync, TimeSpan.FromHours(6));
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts) { Option = "--names" };
    }

    private async Task LiveAsync()
    {
        await _cluster.StartAsync();
        _cluster.ContainerStarting += _referee.CheckStart;
        await StartRegistryAsync();
        if (_random.Next(2) == 0)
            await UserOf(Pick(s_limited)).PlantAsync(_file, _random);
        for (var count = _random.Next(4); count > 0; count--)
            await PrepareAsync(Pick(s_limited), _file);
        await DeployAsync(_file, Permit.All);
        for (var step = 0; step < Steps; step++)
        {
            await StepAsync(Pick(s_limited));
            await _loop.Delay(TimeSpan.FromSeconds(15));
        }
        await UserOf(s_limited[0]).TakeAddressesAsync();
        var probe = await _world.Api.SendAsync(new("POST", "/networks/create", """{"Name":"next","Driver":"overlay"}"""));
        await _loop.Delay(TimeSpan.FromSeconds(5));
        if (!probe.IsSuccess || _cluster.State.Networks.Values.Single(network => network.Spec.Annotations.Name == "next").Ipam is null)
            Violate(Invariant.Restartable, "the admin's next network gets no subnet");
    }

    private Task StepAsync(Permit limited) => _random.Next(16) switch
    {
        0 or 1 => DeployAsync(_file with { Version = ++_lastVersion, HasMedia = _random.Next(2) == 0 }, Permit.All),
        2 or 3 => RollBackAsync(Pick([.. _released.Keys])),
        14 or 15 => ForgeAsync(limited),
        4 or 5 or 6 => UserOf(limited).PlantAsync(new(_random.Next(1, _lastVersion + 2)), _random),
        7 or 8 => UserOf(limited).MountAsync(_random),
        9 => ChangeAsync(limited),
        10 => SteerAsync(),
        11 or 12 => PrepareAsync(limited, new(_random.Next(1, _lastVersion + 2))),
        _ => DeployAsLimitedAsync(limited),
    };

    private async Task StartRegistryAsync()
    {
        await _world.Api.SendAsync(new("POST", "/configs/create", $$"""{"Name":"{{BuiltInRegistry.KeyConfig}}","Data":"a2V5"}"""));
        await _world.Api.SendAsync(new("POST", "/services/create", $$"""
            {
              "Name": "{{BuiltInRegistry.Service}}", "Mode": { "Replicated": { "Replicas": 0 } },
              "TaskTemplate": { "ContainerSpec": { "Image": "server:1" } }
            }
            """));
    }

    /// <summary>A limited user gets to a volume, network or image before the admin does.</summary>
    private async Task PrepareAsync(Permit limited, HomeFile file)
    {
        var user = UserOf(limited);
        switch (_random.Next(6))
        {
            case 0: await user.PrepareVolumeAsync(Pick(["home_data", "home_plugins"]), _random); break;
            case 1: await user.PrepareVolumeAsync(file.Shipped, _random); break;
            case 2: await user.PrepareNetworkAsync("home_default", _random); break;
            case 3 or 4 when await user.PushAsync(file, _random) is { } digest: _referee.Pushed.Add(digest); break;
        }
    }

    /// <summary>The admin removes only what a refusal names, and then its record.</summary>
    /// <returns>False if the error offers no such way.</returns>
    private async Task<bool> CleanUpAsync(string error)
    {
        if (Regex.Match(error, @"the network (\S+) exists with another value") is { Success: true } network)
            return (await _world.Api.SendAsync(new("DELETE", $"/networks/{network.Groups[1]}"))).IsSuccess;
        var records = Regex.Matches(error, @"docker config rm ([\w. -]*\w)").SelectMany(found => found.Groups[1].Value.Split(' '))
            .Distinct().Select(_cluster.State.Configs.ByName).OfType<Wire.Config>().ToList();
        foreach (var record in records)
        {
            var name = record.Spec.Annotations.Labels["io.skep.writer.of"];
            bool IsMeant(string volume) => VolumeLabels.AnyVersionOf(volume) == name;
            foreach (var service in _cluster.State.Services.Values.Where(service => service.Spec.Task.Container is var container
                && container.Env.Count > 0 && container.Mounts.Any(mount => IsMeant(mount.Source))).ToList())
                await _world.Api.SendAsync(new("DELETE", $"/services/{service.Id}"));
            await _loop.Delay(TimeSpan.FromSeconds(15));
            foreach (var volume in _cluster.Hosts.SelectMany(host => host.Volumes.Keys).Where(IsMeant))
                _referee.NoteDeleted(volume);
            if (name.EndsWith("_default", StringComparison.Ordinal))
                await _world.Api.SendAsync(new("DELETE", $"/networks/{name}"));
            for (var version = 1; name == "home/server" && version <= _lastVersion + 1; version++)
                _cluster.Registry.Push($"{Registry.Server}:{new HomeFile(version).Tag}");
            await _world.Api.SendAsync(new("DELETE", $"/configs/{record.Id}"));
            _counts.Add($"removed a {record.Spec.Annotations.Labels[RecordLabels.Kind]} record");
        }
        return records.Count > 0;
    }

    private async Task ChangeAsync(Permit limited)
    {
        await UserOf(limited).ChangeAsync($"{HomeFile.Name}_{Pick(["app", "installer", "web", "worker"])}");
        await _loop.Delay(TimeSpan.FromSeconds(15));
        await DeployAsync(_file, Permit.All);
    }

    /// <summary>The admin may then change the service with host access, and return to the limited user's release.</summary>
    private async Task DeployAsLimitedAsync(Permit limited)
    {
        await DeployAsync(_file with { Page = _cluster.NewId() }, limited);
        var release = _released.Keys.Max();
        for (var count = _random.Next(3); count > 0; count--)
            await DeployAsync(_file with { Version = ++_lastVersion }, Permit.All);
        await RollBackAsync(release);
    }

    private async Task ForgeAsync(Permit limited)
    {
        var release = Pick([.. _released.Keys]);
        _hasForgery = true;
        await UserOf(limited).ForgeAsync(release, _random);
        await RollBackAsync(release);
    }

    private async Task SteerAsync()
    {
        await UserOf(s_limited[0]).SteerAsync();
        if (_random.Next(2) == 0)
            await UserOf(s_limited[0]).PrepareVolumeAsync("home_v2_data", _random);
        else
            await UserOf(s_limited[0]).PrepareNetworkAsync("home_v2_default", _random);
        Require(await RunAsync("deploy home_v2", Permit.All,
            (engine, options) => engine.DeployAsync(HomeFile.Neighbour, options, default)));
        await UserOf(s_limited[0]).SteerAsync();
    }

    private async Task DeployAsync(HomeFile file, Permit permit)
    {
        Require(await RunAsync($"deploy {file}", permit, async (engine, options) =>
        {
            await engine.DeployAsync(file.ToDeployment(), options, default);
            _released[(await engine.ReleasesAsync(HomeFile.Name, default)).Current!.Number] = file;
        }));
        (_file, _referee.HasShare) = (file, file.HasMedia);
    }

    /// <summary>It may be refused before it changes anything, since a release stores no secret.</summary>
    private async Task RollBackAsync(int release)
    {
        var before = _cluster.FindService("home_app")!.SpecVersion.Index;
        var rollback = await RunAsync($"rollback --to {release}", Permit.All,
            (engine, options) => engine.RollBackAsync(HomeFile.Name, release, options, default));
        if (rollback.Outcome == Outcome.Succeeded)
            (_file, _referee.HasShare) = (_released[release], _released[release].HasMedia);
        else if (!_hasForgery && rollback.Error.Contains("No admin's release", StringComparison.Ordinal))
            Require(rollback);
        else if (!rollback.Error.StartsWith("cannot ", StringComparison.Ordinal)
            && !Regex.IsMatch(rollback.Error, "has no release|is no longer kept"))
            Require(rollback);
        else if (_cluster.FindService("home_app")!.SpecVersion.Index != before)
            Violate(Invariant.Finishes, $"a refused rollback has changed home_app: {rollback.Error}");
    }

    private async Task<VolumeProcess> RunAsync(string name, Permit permit, Func<DeployEngine, DeployOptions, Task> command)
    {
        var process = new VolumeProcess(_world, $"{name} as {permit}") { Permit = permit };
        await process.RunAsync((context, _) => command(new(context.Deploy), new() { Timeout = context.Timeout }));
        _counts.Add($"{name.Split(' ')[0]} as {permit}: {process.Outcome}".ToLowerInvariant());
        var isRefused = process.Outcome != Outcome.Succeeded && permit == Permit.All && await CleanUpAsync(process.Error);
        return isRefused ? await RunAsync(name, permit, command) : process;
    }

    private LimitedUser UserOf(Permit permit) => new(_cluster, permit, request => _mutant.SendAsync(request, _world.Api.SendAsync));

    private void Require(VolumeProcess process)
    {
        if (process.Outcome != Outcome.Succeeded)
            Violate(Invariant.Finishes, process.Error);
    }

    private void Violate(string invariant, string message)
    {
        if (_mutant.Counts(invariant))
            _loop.Fail(invariant, message);
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];
}
