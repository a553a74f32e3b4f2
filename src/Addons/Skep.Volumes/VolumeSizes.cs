using System.Security.Cryptography;
using Skep.Stacks;

namespace Skep.Volumes;

/// <summary>Asks all nodes for their volumes. Managers do not know those that no service uses, nor how large they are.</summary>
public static class VolumeSizes
{
    private const string Name = "list-";

    /// <summary>A list that is older was cut off.</summary>
    private static readonly TimeSpan Old = TimeSpan.FromMinutes(10);

    /// <param name="dockerRoot">The engines' data folder. Swarm's templates work in it.</param>
    /// <param name="patience">How long nodes may take. What others have said by then counts.</param>
    /// <returns>By the nodes' ids. Nodes that do not answer are missing.</returns>
    public static async Task<IReadOnlyDictionary<string, NodeVolumes>> ReadAsync(DockerApi api, VolumeProgram program, string dockerRoot, TimeSpan patience, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(program);
        // The engine lets nobody mount its own folders without this propagation.
        var folder = new Types.Mount { Type = "bind", Source = $"{dockerRoot}/volumes", Target = VolumeProgram.Folder, ReadOnly = true, BindOptions = new() { Propagation = "rslave" } };
        await NodeJob.RemoveLeftoversAsync(api, $"{VolumeLabels.Stack}_{Name}", DateTimeOffset.UtcNow - Old, cancellation);
        // Several people may ask at once.
        var name = Name + RandomNumberGenerator.GetHexString(8, lowercase: true);
        var spec = program.Once(["volume", "look"], [folder], new() { GlobalJob = new() });
        await using var job = await NodeJob.StartAsync(api, VolumeLabels.Stack, name, spec, program.Credentials);
        await job.WaitAsync(_ => true, new(api, patience), cancellation);
        // What the other nodes have said counts.
        return (await job.ReadOutputAsync(isIncomplete: _ => { }, cancellation))
            .Select(node => (node.Key, Volumes: NodeVolumes.Parse([.. node])))
            .Where(node => node.Volumes is not null)
            .ToDictionary(node => node.Key, node => node.Volumes!);
    }
}
