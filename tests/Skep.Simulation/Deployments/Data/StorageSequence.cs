using Skep.Docker;
using Skep.Docker.Access;
using Skep.Leader.Volumes;
using Skep.Planning.Releases;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;
using Skep.Stacks.Engine;
using Skep.Stacks.Projects;
using Skep.Stacks.Records;
using Skep.Volumes;
using Skep.Volumes.Generations;

namespace Skep.Simulation.Deployments.Data;

/// <summary>
/// A database goes between volumes, host folders and shared storage. The user copies its data and abandons the former
/// storage. Nobody else decides anything, so no later command may return it there.
/// </summary>
internal sealed class StorageSequence
{
    private const int Steps = 7;

    private readonly int _seed;
    private readonly Random _random;
    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly StorageMutant _mutant;
    private readonly StorageSetting _setting;
    private readonly SimulatedCluster _cluster;
    private readonly VolumeWorld _world;
    private readonly StorageReferee _referee;

    /// <summary>The saved states, each with the storage that it knows to have been used.</summary>
    private readonly List<(byte[] State, List<string> Used)> _states = [];
    private List<string> _used = [];
    private StorageFile _file;
    private bool _crashesWhenReady;

    public StorageSequence(int seed, StorageMutant mutant, TextWriter? trace = null)
    {
        (_seed, _random, _mutant, _setting) = (seed, new Random(seed), mutant, StorageSetting.Of(seed));
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace), hosts: _setting.HasOwnNodes ? 4 : 3);
        mutant.Attach(_cluster);
        _world = new(_cluster, IsStock, mutant, Violate);
        _referee = new(_world, _setting.NameOf("db"), Violate);
        _file = new(Pick(StorageFile.All)) { IsGlobal = _setting.IsGlobal };
    }

    private bool IsStock => _setting.IsStock;

    private bool IsOnVolume => StorageFile.Volumes.Contains(_file.Storage);

    private bool CanMove => IsOnVolume && !_setting.IsGlobal;

    private SimulatedHost Home => _cluster.Hosts.Single(host => host.Name == StorageFile.Host);

    public SequenceResult Run()
    {
        _loop.RunToEnd(LiveAsync, TimeSpan.FromHours(6));
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts) { Option = "--storage" };
    }

    private async Task LiveAsync()
    {
        await _cluster.StartAsync();
        await _setting.PrepareAsync(_world);
        _referee.Start();
        Require(await DeployAsync(_file));
        for (var step = 0; step < Steps; step++)
        {
            _used = [.. _used.Union([_file.Storage])];
            _states.Add((_cluster.SaveState(), _used));
            await StepAsync(step == 0 ? 0 : _random.Next(11));
            await ConfirmAsync();
            if (!RunsOn(_file.Storage))
                Violate(Invariant.NoFlag, $"the database does not run on {_file.Storage}");
        }
        if (!IsStock)
            await (CanMove && _random.Next(3) > 0 ? DeleteAfterMoveAsync() : ReturnByDecisionAsync());
    }

    private Task StepAsync(int kind) => kind switch
    {
        0 or 1 => LeaveAsync(),
        2 or 3 => FailToLeaveAsync(),
        4 => LeaveKilledAsync(),
        5 or 6 => DeployFormerFileAsync(),
        7 or 8 when !IsStock => RestoreStateAsync(),
        9 when CanMove => MoveThereAndBackAsync(),
        _ => RollBackAsync(),
    };

    /// <returns>The file with other storage, to which the user has copied the data.</returns>
    private async Task<StorageFile> CopyAsync()
    {
        var next = _file with { Storage = Pick([.. StorageFile.All.Except([_file.Storage])]), Setting = _file.Setting + 1 };
        _cluster.Trace.Note($"cp -a {_file.Storage} {next.Storage}");
        _referee.ReadOnly = _referee.Data;
        _world.Disks.Replace(Home.EnsureVolume(_setting.OnEngines(next.Storage)), _referee.ReadOnly!.Writes);
        await _loop.Delay(TimeSpan.FromSeconds(5));
        return next;
    }

    private async Task FinishLeavingAsync(StorageFile next)
    {
        var byDeployer = IsOnVolume && StorageFile.Volumes.Contains(next.Storage) && !IsStock && _random.Next(2) == 0;
        var deployment = await DeployAsync(next, abandoned: _file.Storage, byDeployer);
        // A namespace cannot see that the user has filled the volume, so a crash there has counted as a failed first start.
        if (_setting.Namespace.Length > 0 && deployment.Error.Contains("may be half initialised", StringComparison.Ordinal))
            deployment = await DeployAsync(next, abandoned: $"{_file.Storage} {next.Storage}", byDeployer);
        Require(deployment);
        (_file, _referee.ReadOnly) = (next, null);
    }

    private async Task LeaveAsync() => await FinishLeavingAsync(await CopyAsync());

    private async Task FailToLeaveAsync()
    {
        var next = await CopyAsync();
        _referee.IsIdle = _random.Next(2) == 0;
        var target = Home.Volumes[_setting.OnEngines(next.Storage)];
        var changed = _world.Disks.StateOf(target).Changed;
        _crashesWhenReady = _random.Next(3) == 0;
        var failed = await DeployAsync(next with { Broken = Pick(["db", "web", "web"]) }, abandoned: _file.Storage);
        (_referee.IsIdle, _crashesWhenReady) = (false, false);
        if (_world.Disks.StateOf(target).Changed == changed && (_setting.CanFindWrites || RunsOn(_file.Storage)))
        {
            if (!RunsOn(_file.Storage))
                Violate(Invariant.NoFlag, $"{next.Storage} took no write, but the deployment was not undone: {failed.Error}");
            _referee.ReadOnly = null;
            return;
        }
        await RunAsync("rollback", (engine, options, token) => engine.RollBackAsync(StorageFile.Name, null, options, token));
        await FinishLeavingAsync(next);
    }

    private async Task LeaveKilledAsync()
    {
        var next = await CopyAsync();
        await DeployAsync(next, abandoned: _file.Storage, killedAfter: _random.Next(1, 6));
        await _loop.Delay(TimeSpan.FromSeconds(70));
        await (_random.Next(2) == 0
            ? UndoAsLeaderAsync()
            : RunAsync("rollback", (engine, options, token) => engine.RollBackAsync(StorageFile.Name, null, options, token)));
        await FinishLeavingAsync(next);
    }

    private async Task UndoAsLeaderAsync()
    {
        var configs = _cluster.State.Configs.Values.Select(config => config.Spec).ToList();
        var digest = configs.Select(config => config.Annotations.Labels.GetValueOrDefault(LeaseLabels.Release)).Max();
        foreach (var lease in configs.Where(config => config.Annotations.Name.Contains(".lease", StringComparison.Ordinal)))
            await _world.Api.SendAsync(new("DELETE", $"/configs/{lease.Annotations.Name}"));
        await new VolumeProcess(_world, "the leader's undo") { Permit = _setting.User }.RunAsync(async (context, token) =>
        {
            var outcome = (await new ReleaseRecovery(context.Deploy, StorageFile.Name).RunAsync(digest ?? "", token)).Text;
            context.Report(outcome);
            if (outcome.Contains(RecoveryDoubt.NewImage.Reason(), StringComparison.Ordinal))
                Violate(Invariant.SafeAdvice, $"only the storage has changed, but the leader says: {outcome}");
        });
    }

    private async Task RollBackAsync()
    {
        Release? target = null;
        var rollback = await RunAsync("rollback", async (engine, options, token) =>
        {
            target = Pick([.. (await engine.ReleasesAsync(StorageFile.Name, token)).All.Where(one => one.Outcome == Release.Succeeded)]);
            options = options with { AbandonedVolumes = _mutant.AbandonedByRollback.ToHashSet() };
            await engine.RollBackAsync(StorageFile.Name, target.Number, options, token);
        });
        if (target!.FindService("app_db")!.Spec.TaskTemplate.ContainerSpec!.Mounts![0].Source == _file.Storage)
            Require(rollback);
        else
            CheckAdvice(rollback);
    }

    /// <summary>An old branch, perhaps after the project was removed.</summary>
    private async Task DeployFormerFileAsync()
    {
        var former = _file with { Storage = Pick(_used) };
        if (former.Storage != _file.Storage && former.Storage[0] == '/' && _random.Next(2) == 0)
            former = former with { Spelling = _mutant.Respell(former.Storage) };
        if (_random.Next(3) == 0)
            await RemoveServicesAsync();
        CheckAdvice(await DeployAsync(former, byDeployer: !IsStock && _random.Next(2) == 0));
        Require(await DeployAsync(_file));
    }

    private async Task RestoreStateAsync()
    {
        (var state, _used) = Pick(_states);
        // A deployment may come before the leader has asked the nodes.
        if (_random.Next(3) == 0)
        {
            var restoring = RestoreAsync(state);
            await _loop.Delay(TimeSpan.FromSeconds(3));
            Require(await DeployAsync(_file));
            await restoring;
            return;
        }
        await RestoreAsync(state);
        if (_random.Next(2) == 0)
            CheckAdvice(await DeployAsync(_file with { Storage = Pick(_used) }));
        Require(await DeployAsync(_file));
    }

    private async Task RestoreAsync(byte[] state)
    {
        _cluster.Trace.Note("skep cluster restore");
        _counts.Add("cluster restore");
        await _cluster.RestoreStateAsync(state, store => RestoredRecords.Unconfirm(store, _cluster.Clock.Wall, _cluster.NewId));
        await ConfirmAsync();
    }

    /// <summary>The user wants the first storage after all. A second restore of the state must not ask again.</summary>
    private async Task ReturnByDecisionAsync()
    {
        var (state, first) = (_states[0].State, _states[0].Used[0]);
        await RestoreAsync(state);
        _referee.IsIdle = true;
        _referee.GiveUp();
        var former = _file with { Storage = first };
        if (first != _file.Storage)
            Require(await (_random.Next(2) == 0 ? DeployAsync(former, abandoned: _file.Storage) : AcceptAsync(first)));
        await ConfirmAsync();
        await RestoreAsync(state);
        if (!RunsOn(first))
            Violate(Invariant.NoFlag, $"the database does not run on {first}, which the user has chosen");
    }

    private Task<VolumeProcess> AcceptAsync(string source) => StartAsync($"volume confirm {source} --force", async (context, token) =>
    {
        var (volumes, storage) = await new VolumeRecordStore(context.Api).ReadBothKindsAsync(token);
        var record = volumes.GetValueOrDefault(_setting.OnEngines(source))
            ?? storage[_setting.OnEngines(Departure.NameOf(StorageFile.Name, source))];
        await new VolumeConfirmation(context).AcceptAsync(record, token);
    }, permit: null, killedAfter: 0);

    private async Task MoveThereAndBackAsync()
    {
        var volume = _setting.OnEngines(_file.Storage);
        await VolumeAsync($"move {volume} h3 --replace", killedAfter: _random.Next(14, 26));
        await _loop.Delay(TimeSpan.FromSeconds(30));
        Require(await VolumeAsync($"move {volume} {StorageFile.Host}"));
    }

    private async Task DeleteAfterMoveAsync()
    {
        var volume = _setting.OnEngines(_file.Storage);
        var hosts = _cluster.Hosts.SkipWhile(host => host != Home).ToList();
        foreach (var host in hosts.Skip(1))
            Require(await VolumeAsync($"move {volume} {host.Name} --replace"));
        await (_random.Next(2) == 0 ? DeleteAsAdminAsync(volume) : DeleteWhileHomeIsDownAsync());
        _referee.IsDeleted = true;
        await DeployAsync(_file, byDeployer: true);
        if (_random.Next(3) == 0)
        {
            _referee.GiveUp();
            _referee.IsDeleted = false;
            await UseOldCopyAsync(volume);
            return;
        }
        // Somebody may have deleted an old copy by hand.
        if (_random.Next(2) == 0)
            Home.Volumes.Remove(volume);
        foreach (var host in hosts.SkipLast(1))
            await VolumeAsync($"rm {volume} --node {host.Name}");
        Require(await DeployAsync(_file, byDeployer: true));
    }

    private async Task DeleteAsAdminAsync(string volume)
    {
        await RemoveServicesAsync();
        Require(await VolumeAsync($"rm {volume}"));
    }

    private async Task DeleteWhileHomeIsDownAsync()
    {
        await Home.PowerOffAsync();
        await RemoveWithVolumesAsync();
        // A new volume of the same name comes and goes meanwhile, unless another old copy is in its way.
        if (_random.Next(2) == 0)
        {
            _referee.IsDeleted = true;
            await DeployAsync(_file with { Node = _cluster.Hosts[^1].Name }, byDeployer: true);
            await RemoveWithVolumesAsync();
        }
        await Home.BootAsync();
    }

    private async Task RemoveWithVolumesAsync() => Require(await StartAsync("down --volumes", async (context, token) =>
    {
        var removal = new ProjectRemoval(context.Deploy, StorageFile.Name, engines: null!, context.Timeout);
        await removal.RunAsync(await removal.PlanAsync(removesVolumes: true, token), token);
    }, _setting.Deployer, killedAfter: 0));

    private async Task UseOldCopyAsync(string volume)
    {
        Require(await VolumeAsync($"use {volume} {StorageFile.Host}"));
        Require(await DeployAsync(_file, byDeployer: true));
        if (_referee.Data != Home.Volumes[volume])
            Violate(Invariant.NoFlag, $"the database does not run on the copy of {volume} that the admin has chosen");
    }

    private async Task RemoveServicesAsync()
    {
        _cluster.Trace.Note("docker service rm app_web app_db");
        foreach (var service in (string[])["web", "db"])
            await _world.Api.SendAsync(new("DELETE", $"/services/{_setting.NameOf(service)}"));
        await _loop.Delay(TimeSpan.FromSeconds(20));
    }

    /// <summary>Does what the leader's background job does, and leaves time for tasks to start.</summary>
    private async Task ConfirmAsync()
    {
        await _loop.Delay(TimeSpan.FromSeconds(10));
        if (PendingCheck.In(_cluster.State, new HashSet<string>(), _cluster.Clock.Wall) is [_, ..] pending)
        {
            await new VolumeProcess(_world, "volume confirm").RunAsync((context, token) =>
                new VolumeConfirmation(context).RunAsync(pending.Select(check => check.Volume), token));
        }
        await _loop.Delay(TimeSpan.FromSeconds(20));
    }

    private Task<VolumeProcess> DeployAsync(StorageFile file, string? abandoned = null, bool byDeployer = false, int killedAfter = 0) =>
        RunAsync($"deploy {file} {abandoned} {(byDeployer ? "as a deployer" : "")}", (engine, options, token) =>
        {
            options = options with { AbandonedVolumes = (abandoned?.Split(' ') ?? []).ToHashSet() };
            return engine.DeployAsync(file.ToDeployment(), options, token);
        }, byDeployer ? _setting.Deployer : null, killedAfter);

    private Task<VolumeProcess> VolumeAsync(string command, int killedAfter = 0) => StartAsync(
        $"volume {command}", (context, token) => VolumeCommands.RunAsync($"volume {command}", context, token), null, killedAfter);

    private Task<VolumeProcess> RunAsync(
        string name, Func<DeployEngine, DeployOptions, CancellationToken, Task> command, Permit? permit = null, int killedAfter = 0)
    {
        permit ??= _setting.User;
        return StartAsync(name, (context, token) => command(
            new(context.Deploy), new() { Timeout = context.Timeout, Volumes = permit == Permit.All ? new VolumeAccess(context) : null },
            token), permit, killedAfter);
    }

    private async Task<VolumeProcess> StartAsync(
        string name, Func<VolumeContext, CancellationToken, Task> command, Permit? permit, int killedAfter)
    {
        var process = new VolumeProcess(_world, name)
        {
            Permit = permit ?? Permit.All,
            FaultAfter = killedAfter,
            Fault = running => running.Kill(),
            OnLine = line => (_crashesWhenReady && line == "app_db is ready" ? _referee.Database : null)?.Terminate(),
        };
        await process.RunAsync(command);
        _counts.Add($"{name.Split(' ')[0]}: {process.Outcome}".ToLowerInvariant());
        return process;
    }

    private bool RunsOn(string storage) => _referee.Data?.Name == _setting.OnEngines(storage);

    private void Require(VolumeProcess process)
    {
        if (process.Outcome != Outcome.Succeeded)
            Violate(Invariant.NoFlag, process.Error);
    }

    /// <summary>What an error says about keeping the data must name the storage that has it.</summary>
    private void CheckAdvice(VolumeProcess process)
    {
        var advice = process.Error.Split(". ").Where(sentence => sentence.StartsWith("To keep the data", StringComparison.Ordinal));
        if (advice.FirstOrDefault(sentence => !sentence.Contains(_file.Storage, StringComparison.Ordinal)) is { } wrong)
            Violate(Invariant.SafeAdvice, $"the data is in {_file.Storage}, but the advice is: {wrong}");
    }

    private void Violate(string invariant, string message)
    {
        if (_mutant.Counts(invariant))
            _loop.Fail(invariant, message);
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];
}
