using Skep.Stacks;
using Skep.Stacks.Engine;
using Skep.Volumes.Release020;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Helpers;

/// <summary>Runs each helper as a service with a key of its own, on a network that all of them share.</summary>
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
internal sealed class HelperServices(
    DeployContext context, string? host, Func<CancellationToken, Task<VolumeProgram>> findProgram)
    : IHelperHost
{
    public const string Network = "helpers";
    public const string NamePrefix = "helper-";

    private const int MaxAttempts = 3;

    /// <summary>A node may have to get the image first.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan SchedulingTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly DockerApi _api = context.Api;
    private readonly StackObjects _objects = VolumeProgram.Objects(context.Api);
    private readonly HelperLeftovers _leftovers = new(context);
    private readonly Lock _gate = new();
    private readonly DockerEndpoint? _firstManager = context.Api.Endpoint;
    private Task<VolumeProgram>? _program;
    private string? _hostname;

    public async Task<IHelperConnection> StartAsync(HelperSpec spec, CancellationToken cancellation)
    {
        var program = await ProgramAsync(cancellation);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await _api.RetryAsync(() => StartAsync(program, spec, cancellation), cancellation);
            }
            catch (CommandException e) when (attempt < AttemptsAfter(e))
            {
                context.Progress.Waiting($"starting the helper container again: {e.Message}");
            }
        }
    }

    public async Task RemoveAsync(IReadOnlyCollection<string> volumes, CancellationToken cancellation)
    {
        await new LegacyLock(context).WaitAsync(cancellation);
        await _leftovers.RemoveAsync(volumes, cancellation);
    }

    /// <summary>Connects this process to a helper as the sending side of a copy.</summary>
    public async Task<Stream> ConnectAsSourceAsync(HelperAddress address, CancellationToken cancellation)
    {
        using var key = HelperKey.Read(address.Key);
        var program = await ProgramAsync(cancellation);
        return await ConnectAsync(program, address.Hostname, key, HelperSockets.Source, () => Task.CompletedTask, cancellation);
    }

    /// <summary>
    /// The last helper of another command takes the shared secret with it, and an engine removes a network with its last
    /// container, even while another one is joining.
    /// </summary>
    private static int AttemptsAfter(CommandException error) => error switch
    {
        DockerException refusal when refusal.ConcernsNetwork || refusal.Concerns(LegacyLock.SecretName) => MaxAttempts,
        TaskStartException { Error.ConcernsNetwork: true } => MaxAttempts,
        // The engine may report such a container as running. Each attempt takes a minute.
        TunnelException => 2,
        _ => 1,
    };

    private Task<VolumeProgram> ProgramAsync(CancellationToken cancellation)
    {
        lock (_gate)
            return _program is { IsFaulted: false, IsCanceled: false } ? _program : _program = findProgram(cancellation);
    }

    private async Task<IHelperConnection> StartAsync(VolumeProgram program, HelperSpec helper, CancellationToken cancellation)
    {
        using var key = HelperKey.Make();
        var name = NamePrefix + context.NewId();
        var fullName = _objects.FullName(name);
        var spec = SpecOf(program, helper);
        spec.TaskTemplate.ContainerSpec!.Hostname = _hostname ??= await HostnameAsync(cancellation);
        var secrets = new List<Types.SecretReference>();
        async Task RemoveAsync()
        {
            try
            {
                await _api.Services.EnsureDeletedAsync(fullName, CancellationToken.None);
                foreach (var secret in secrets)
                    await _leftovers.RemoveUnusedSecretAsync(secret.SecretID);
            }
            catch (CommandException e)
            {
                context.Progress.Report($"note: could not remove the helper service {fullName}; "
                    + $"the next volume command retries: {e.Message}");
            }
        }

        try
        {
            var network = await _objects.NeedNetworkAsync(Network, new() { Attachable = true }, cancellation);
            var keySpec = new Types.SecretSpec { Name = fullName, Data = Encoding.ASCII.GetBytes(key.Text) };
            secrets.Add(StackObjects.Secret(await _api.Secrets.CreateAsync(keySpec, cancellation), fullName, HelperKey.Path));
            secrets.Add(await new LegacyLock(context).JoinAsync(cancellation));
            spec.TaskTemplate.ContainerSpec.Secrets!.AddRange(secrets);
            spec.TaskTemplate.Networks = [new() { Target = network }];
            // Only restic needs them, and their config outlives the helper.
            if (helper.Repositories.Count > 0)
                await program.AddCertificatesAsync(_api, spec.TaskTemplate.ContainerSpec, cancellation);
            var stream = await ConnectAsync(program, fullName, key, HelperSockets.Client,
                () => StartJobAsync(program, name, spec, cancellation), cancellation);
            var connection = new HelperConnection(stream, new(fullName, key.Text), RemoveAsync);
            foreach (var location in helper.Repositories.Where(location => location.Record is null))
                await connection.AskAsync(new HelperRequest.AddRepository(location.Volume, location.Settings), new(), cancellation);
            return connection;
        }
        catch
        {
            await RemoveAsync();
            throw;
        }
    }

    /// <exception cref="TaskStartException">Its task does not start.</exception>
    private async Task StartJobAsync(VolumeProgram program, string name, Types.ServiceSpec spec, CancellationToken cancellation)
    {
        var job = await NodeJob.StartAsync(_api, VolumeProgram.Stack, name, spec, program.Credentials);
        var wait = new TaskWait(context, StartTimeout) { Interval = PollInterval };
        if (await job.UntilStartedAsync(wait, SchedulingTimeout, cancellation) && !job.FirstTask!.HasEnded())
            return;
        var node = job.FirstTask is { NodeID: [_, ..] id } ? await _api.Nodes.GetAsync(id, cancellation) : null;
        var place = node is null ? "" : $" on {node.Description.Hostname}";
        throw new TaskStartException($"{spec.Name} does not start{place}: {job.State}", job.FirstTask);
    }

    /// <summary>Tells the snapshots and locks of this cluster from those of another one with the same storage.</summary>
    private async Task<string> HostnameAsync(CancellationToken cancellation) =>
        $"skep-{(await _api.InfoAsync(cancellation)).Swarm.Cluster?.ID}".TrimEnd('-');

    /// <summary>docker volume prune leaves volumes with options, and a size of 0 is no limit.</summary>
    private static Types.Mount Unprunable(string name, string target) => new()
    {
        Type = "volume",
        Source = name,
        Target = target,
        VolumeOptions = new() { NoCopy = true, DriverConfig = new() { Name = "local", Options = new() { ["size"] = "0" } } },
    };

    private static Types.Mount OnEngine(Types.Mount mount) =>
        HelperSpec.FolderOf(mount) is { } folder ? new() { Type = "bind", Source = folder.Path, Target = mount.Target } : mount;

    private static Types.ServiceSpec SpecOf(VolumeProgram program, HelperSpec helper)
    {
        static Types.Mount Volume(string name, string target) =>
            new() { Type = "volume", Source = name, Target = target, VolumeOptions = new() { NoCopy = true } };
        var folders = helper.Repositories.Select(location => location.Place).Where(Path.IsPathRooted)
            .Select(place => Path.GetDirectoryName(place)!).Distinct();
        List<Types.Mount> mounts =
        [
            .. helper.Volumes.Select(OnEngine),
            new() { Type = "tmpfs", Target = VolumeProgram.Home },
            // A volume without a name goes with its container.
            new() { Type = "volume", Target = VolumeProgram.Copies },
            .. folders.Select(folder => new Types.Mount { Type = "bind", Source = folder, Target = folder }),
        ];
        foreach (var volume in helper.HasStaging ? helper.Volumes : [])
            mounts.Add(Volume(VolumeLabels.StagingPrefix + volume.Source, $"{VolumeProgram.Staging}/{volume.Source}"));
        if (helper.HasKeptCopies)
            mounts.Add(Unprunable(VolumeLabels.KeptVolume, VolumeProgram.Kept));
        if (helper.HasStamps)
            mounts.Add(Unprunable(VolumeLabels.GenerationsVolume, VolumeProgram.Stamps));
        if (helper.Repositories.Count > 0)
            mounts.Add(Volume(VolumeProgram.CacheVolume, VolumeProgram.Cache));
        if (helper.HasEngine)
            mounts.Add(program.SocketMount);
        if (helper.HasHost)
            mounts.Add(new() { Type = "bind", Source = "/", Target = VolumeProgram.Host, ReadOnly = !helper.CreatesFolders });

        var oneTask = new Types.ServiceMode { Replicated = new() { Replicas = 1 } };
        var spec = program.Once(["volume", "keep"], mounts, oneTask, [NodeConstraint.Pin(helper.Node.ID)]);
        spec.Labels![HelperLeftovers.Label] = string.Join(' ', helper.Volumes.Select(mount => Path.GetFileName(mount.Target)));
        var container = spec.TaskTemplate.ContainerSpec!;
        container.Secrets = [.. helper.Secrets, .. helper.Repositories.Select(location => location.Record)
            .OfType<BackupRecord>().Select(record => record.Secret)];
        return spec;
    }

    /// <param name="startHelper">Runs while the tunnel starts.</param>
    private async Task<Stream> ConnectAsync(
        VolumeProgram program, string name, HelperKey key, byte role, Func<Task> startHelper, CancellationToken cancellation)
    {
        if (program.IsInside)
        {
            await startHelper();
            return await HelperSockets.GreetAsync(key, await HelperSockets.ReachAsync(name, cancellation), role, cancellation);
        }
        var manager = new ManagerWatch(_api);
        Stream? stream = null;
        try
        {
            return await manager.RunAsync(async stop =>
            {
                if (manager.Api.Endpoint != _firstManager)
                    await ProvideImageAsync(manager.Api, program.Image, stop);
                var tunnel = new HelperTunnel(context, manager, host, program.Image, _objects.FullName(Network));
                stream = tunnel.Open(name);
                await Task.WhenAll(startHelper(), tunnel.JoinAsync(stop));
                return await HelperSockets.GreetAsync(key, stream, role, stop);
            }, cancellation);
        }
        catch (Exception e)
        {
            manager.Dispose();
            await (stream?.DisposeAsync() ?? default);
            if (e is IOException { InnerException: CommandException reason })
                throw new TunnelException(reason.Message) { Details = reason.Details };
            throw;
        }
    }

    /// <summary>Only the command's first manager is sure to have the system image, and docker run has no credentials to pull it.</summary>
    private async Task ProvideImageAsync(DockerApi manager, string image, CancellationToken cancellation)
    {
        if (SystemImage.TagOf(image) is not null && !await SystemImageLoader.HasAsync(manager, image, cancellation))
            await new SystemImageLoader(manager, SystemImage.Find(), context.Progress.Report).LoadOnManagerAsync(cancellation);
    }
}
