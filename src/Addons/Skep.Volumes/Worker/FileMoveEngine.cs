using System.Formats.Tar;
using System.Text.Json.Nodes;
using Skep.Volumes.Databases;

namespace Skep.Volumes.Worker;

/// <summary>A container that runs or is frozen, and where it has a volume.</summary>
internal sealed record VolumeUser(string Id, string Name, string Target, bool IsFrozen);

/// <summary>What <see cref="FileMoveWorker"/> needs of its node's engine.</summary>
internal interface IFileMoveEngine
{
    /// <summary>Without Skep's own helpers.</summary>
    IReadOnlyList<VolumeUser> UsersOf(string volume);

    /// <summary>A container that has ended meanwhile is no error.</summary>
    void SetFrozen(string container, bool isFrozen);

    void Kill(string container);

    /// <summary>Passes on a regular file of a container.</summary>
    /// <returns>False if there is none.</returns>
    bool Read(string container, string path, Action<TarEntry> take);

    /// <summary>Gives an empty volume the owner and files that an image has at a path, as its first task would.</summary>
    void Populate(string volume, string image, string target);
}

internal sealed class FileMoveEngine : IFileMoveEngine
{
    private const int Conflict = 409;

    public IReadOnlyList<VolumeUser> UsersOf(string volume) => Call<IReadOnlyList<VolumeUser>>(async engine =>
    [
        .. from container in await engine.Containers.ListRunningAsync(CancellationToken.None, Filter.Volume(volume))
           where !NodeEngine.IsHelper(container)
           from mount in container.Mounts ?? []
           where mount.Name == volume
           select new VolumeUser(
               container.Id, container.Names?[0].TrimStart('/') ?? container.Id, mount.Destination, container.State == "paused"),
    ]);

    public void SetFrozen(string container, bool isFrozen) => Post($"/containers/{container}/{(isFrozen ? "pause" : "unpause")}");

    public void Kill(string container) => Post($"/containers/{container}/kill");

    public bool Read(string container, string path, Action<TarEntry> take) => Call(async engine =>
    {
        if (!await Journals.HasAsync(engine, container, path, CancellationToken.None))
            return false;
        await using var archive = await engine.FollowAsync(Journals.ArchiveOf(container, path), CancellationToken.None);
        await using var tar = new TarReader(archive);
        if (await tar.GetNextEntryAsync() is not { EntryType: TarEntryType.RegularFile } entry)
            throw new IOException($"{path} in the container is not a regular file");
        take(entry);
        return true;
    });

    /// <summary>An engine does that when it creates a container, which need not start.</summary>
    public void Populate(string volume, string image, string target) => Call(async engine =>
    {
        var mount = new JsonObject { ["Type"] = "volume", ["Source"] = volume, ["Target"] = target };
        var config = new JsonObject
        {
            ["Image"] = image,
            ["Entrypoint"] = new JsonArray("none"),
            ["HostConfig"] = new JsonObject { ["NetworkMode"] = "none", ["Mounts"] = new JsonArray(mount) },
        };
        try
        {
            var id = await engine.Containers.CreateAsync(config, CancellationToken.None);
            await engine.EnsureDeletedAsync($"/containers/{id}?v=1", CancellationToken.None);
            return true;
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            // The image was pruned after skep down.
            return false;
        }
    });

    private static void Post(string path) => Call(async engine =>
    {
        try
        {
            await engine.PostAsync(path, CancellationToken.None);
            return true;
        }
        catch (DockerException e) when (e.IsNotFound || e.Status == Conflict)
        {
            return false;
        }
    });

    private static T Call<T>(Func<DockerApi, Task<T>> call)
    {
        using var engine = NodeEngine.Connect();
        return call(engine).GetAwaiter().GetResult();
    }
}
