using Skep.Stacks;

namespace Skep.Volumes.Helpers;

/// <summary>A task of this program beside volumes.</summary>
/// <param name="Name">The end of its service's name.</param>
/// <param name="Secrets">What it needs beside the key, which all helpers have.</param>
internal sealed record Helper(string Name, Types.Node Node, IReadOnlyList<string> Arguments, IEnumerable<Types.Mount> Mounts, params IReadOnlyList<Types.SecretReference> Secrets)
{
    /// <summary>Gives a helper a volume as it would be made for the service that uses it.</summary>
    public static Types.Mount MountOf(Types.Mount volume) => new()
    {
        Type = "volume",
        Source = volume.Source,
        Target = $"{VolumeProgram.Folder}/{volume.Source}",
        VolumeOptions = new() { NoCopy = true, Labels = volume.VolumeOptions?.Labels, DriverConfig = volume.VolumeOptions?.DriverConfig },
    };
}

/// <summary>The services of this program beside volumes, the network on which they meet, and the way to them. The cluster has one set of them at a time.</summary>
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
internal sealed class HelperServices(DockerApi api, string? host, VolumeProgram program) : IAsyncDisposable
{
    public const string Network = "helpers";
    private const string Label = "skep.volume.helper";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly StackObjects _objects = VolumeProgram.Objects(api);
    private readonly HelperLock _lock = new(api);

    private static Task<string> NeedNetworkAsync(DockerApi api, CancellationToken cancellation) =>
        VolumeProgram.Objects(api).NeedNetworkAsync(Network, new() { Attachable = true }, cancellation);

    /// <summary>Starts the helper that does what it is told, and then the one that it needs.</summary>
    /// <param name="led">Its name is an argument of the other one.</param>
    /// <exception cref="CommandException">Others use helpers now, or these do not start.</exception>
    public async Task<Leader> StartAsync(Helper led, Helper? other, CancellationToken cancellation)
    {
        using var key = HelperKey.Make();
        return await StartAsync(key, led, other, cancellation);
    }

    /// <summary>Starts a helper that receives data, with a second connection over which this process sends it.</summary>
    /// <exception cref="CommandException">Others use helpers now, or this one does not start.</exception>
    public async Task<(Leader Receiver, Stream Upload)> StartUploadAsync(Helper receiver, CancellationToken cancellation)
    {
        using var key = HelperKey.Make();
        var leader = await StartAsync(key, receiver, other: null, cancellation);
        try
        {
            var connection = await ConnectAsync(_objects.FullName(receiver.Name), cancellation);
            return (leader, await HelperPrograms.UploadAsync(key, connection, cancellation));
        }
        catch
        {
            await leader.DisposeAsync();
            throw;
        }
    }

    private async Task<Leader> StartAsync(HelperKey key, Helper led, Helper? other, CancellationToken cancellation)
    {
        if (!program.IsInside)
            await AwaitFormerAsync(cancellation);
        var secret = await _lock.TakeAsync(key, cancellation);
        var network = await NeedNetworkAsync(api, cancellation);
        var name = _objects.FullName(led.Name);
        await PutAsync(led, secret, network, cancellation);
        var leader = await LeadAsync(key, name, mayRepeat: true, cancellation);
        if (other is not null)
            await PutAsync(other with { Arguments = [.. other.Arguments, "--to", name] }, secret, network, cancellation);
        return leader;
    }

    public async ValueTask DisposeAsync() => await _lock.DisposeAsync();

    /// <summary>An engine removes a helper's container seconds after its end, and the network with it, even while another container is joining that.</summary>
    private async Task AwaitFormerAsync(CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(began) < Patience && (await api.ListAsync<Types.IdResponse>("/containers/json?all=1", cancellation, ("label", Label))).Count > 0)
            await Task.Delay(Pause, cancellation);
    }

    /// <param name="mayRepeat">An engine gives up on a network after 20 s, and the helper waits long enough for one more try.</param>
    private async Task<Leader> LeadAsync(HelperKey key, string name, bool mayRepeat, CancellationToken cancellation)
    {
        var way = await ConnectAsync(name, cancellation);
        try
        {
            return await HelperPrograms.LeadAsync(key, way, cancellation);
        }
        catch (IOException e) when (e.InnerException is CommandException reason)
        {
            return mayRepeat ? await LeadAsync(key, name, mayRepeat: false, cancellation) : throw reason;
        }
    }

    /// <summary>
    /// From outside, a container on the manager's node passes the bytes on, so only the Docker API is needed.
    /// </summary>
    private async Task<Stream> ConnectAsync(string name, CancellationToken cancellation) => program.IsInside
        ? await HelperPrograms.ReachAsync(name, cancellation)
        : DockerStream.Open(host, "run", "-i", "--rm", "--network", _objects.FullName(Network), "--log-driver", "none",
            "--read-only", "--cap-drop", "ALL", program.Image, "volume", "connect", "--to", name);

    /// <summary>Starts a helper, and waits until it runs.</summary>
    private async Task PutAsync(Helper helper, string key, string network, CancellationToken cancellation)
    {
        var spec = program.Once(helper.Arguments, [.. helper.Mounts], new() { Replicated = new() { Replicas = 1 } }, [$"node.id=={helper.Node.ID}"]);
        spec.TaskTemplate.ContainerSpec!.Secrets = [StackObjects.Secret(key, HelperLock.KeyName, HelperKey.Path), .. helper.Secrets];
        spec.TaskTemplate.ContainerSpec.Labels = new() { [Label] = "true" };
        spec.TaskTemplate.Networks = [new() { Target = network }];
        await program.StartAsync(api, helper.Name, spec, cancellation);
    }
}
