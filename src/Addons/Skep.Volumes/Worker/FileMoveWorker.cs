using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Runtime.Versioning;
using Skep.Planning.Databases;
using Skep.Volumes.Files;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.Worker;

/// <summary>
/// Takes a data file into a folder, for a deployment. The journals are saved into the folder "moved" of the file's
/// volume. The file then follows by one rename, after which no task can mount it, and that folder is a complete copy.
/// </summary>
/// <param name="volumes">The folder with the helper's volumes.</param>
[SupportedOSPlatform("linux")]
internal sealed class FileMoveWorker(string volumes, IFileMoveEngine engine)
{
    private const string Name = VolumeLabels.SingleFile;
    private const string Moved = "moved";

    /// <summary>In <see cref="Moved"/>: the place that has got the file. Services may have written there since.</summary>
    private const string Receipt = "delivered";

    private const string Partial = ".skep-partial";
    private const uint FolderMode = 0b111_101_101;

    private static readonly Dictionary<string, byte[]> s_noAttributes = [];

    private readonly ConcurrentDictionary<string, VolumeUser> _frozen = [];
    private readonly Lock _freezing = new();
    private bool _hasThawed;

    public void Prepare(PrepareFolder request)
    {
        var place = request.Place;
        if (!IsInUse(place.Volume) && !IsRetired(place.Volume))
            throw new IOException($"the volume {place.Volume} has no file. To start without it: --abandon-volume {place.Volume}");
        if (request.Image is { } image && Disk.Names($"{volumes}/{place.Folder}").Count == 0)
            engine.Populate(place.Folder, image, request.Target);
        using var folder = OpenParent(place, out var name);
        if (IsInUse(place.Volume) && folder.Look(name) is { } other && (other.Kind != FileKind.File || other.Size > 0)
            && engine.UsersOf(place.Folder) is [var user, ..])
            throw new IOException($"{place.Folder} has another {place.Path}, which {user.Name} may use. Rename that file first");
    }

    public void Freeze(IReadOnlyList<string> files)
    {
        lock (_freezing)
        {
            if (_hasThawed)
                throw new IOException("the command has disconnected");
            foreach (var user in files.SelectMany(engine.UsersOf).DistinctBy(user => user.Id))
            {
                _frozen[user.Id] = user;
                if (!user.IsFrozen)
                    engine.SetFrozen(user.Id, true);
            }
        }
        // A helper has died between the rename and the kill, so the container has the newest journals.
        foreach (var volume in files.Where(volume => IsRetired(volume) && engine.UsersOf(volume).Count > 0))
            Rename(volume, isRetired: false);
    }

    /// <summary>Lets the frozen containers go on.</summary>
    public void Thaw()
    {
        lock (_freezing)
        {
            _hasThawed = true;
            foreach (var id in _frozen.Keys.Where(id => _frozen.TryRemove(id, out _)))
                engine.SetFrozen(id, false);
        }
    }

    public void SaveJournals(string volume)
    {
        if (!IsInUse(volume))
            return;
        using var root = OpenFolder.At($"{volumes}/{volume}");
        root.Remove(Moved);
        root.Make(Moved, root.Look(".")!.Value);
        using var moved = root.Enter(Moved)!;
        VolumeUser? owner = null;
        foreach (var user in engine.UsersOf(volume))
        {
            foreach (var (path, name) in DatabaseFiles.JournalsOf(user.Target).Zip(DatabaseFiles.JournalsOf(Name)))
            {
                engine.Read(user.Id, path, entry =>
                {
                    if (entry.Length == 0 || name.EndsWith("-shm", StringComparison.Ordinal))
                        return;
                    if ((owner ??= user) != user)
                    {
                        throw new IOException($"{owner.Name} and {user.Name} each have their own journals of {volume}, "
                            + "which cannot be merged. Stop the one whose rows you can do without, and deploy again");
                    }
                    Save(entry, moved, name);
                });
            }
        }
        root.FlushFileSystem();
    }

    public void Retire(IReadOnlyList<string> files)
    {
        var pending = files.Where(IsInUse).ToList();
        pending.ForEach(volume => Rename(volume, isRetired: true));
        var users = files.SelectMany(engine.UsersOf).DistinctBy(user => user.Id).ToList();
        if (users.Find(user => !user.IsFrozen || !_frozen.ContainsKey(user.Id)) is { } running)
        {
            pending.ForEach(volume => Rename(volume, isRetired: false));
            throw new IOException($"{running.Name} has started meanwhile, so nothing was copied. Deploy again");
        }
        // Even if the kill fails, they must not write again.
        _frozen.Clear();
        users.ForEach(user => engine.Kill(user.Id));
    }

    /// <inheritdoc cref="DeliverFile"/>
    public string Deliver(FilePlace place)
    {
        using var moved = OpenFolder.At($"{volumes}/{place.Volume}/{Moved}");
        using var folder = OpenParent(place, out var name);
        // A volume that was deleted and created again needs the file again.
        var receipt = $"{place.Folder}/{place.Path} {Disk.Look($"{volumes}/{place.Folder}")!.Value.Birth}";
        if (folder.Look(name) is not null && File.Exists(moved.PathOf(Receipt)) && File.ReadAllText(moved.PathOf(Receipt)) == receipt)
            return "";

        var aside = folder.Look(name) is { } other && (other.Kind != FileKind.File || other.Size > 0) ? SetAside(folder, name) : "";
        foreach (var (source, target) in DatabaseFiles.JournalsOf(Name).Zip(DatabaseFiles.JournalsOf(name)).Append((Name, name)))
            Copy(moved, source, folder, target);
        folder.FlushFileSystem();
        File.WriteAllText(moved.PathOf(Receipt), receipt);
        moved.FlushFileSystem();
        return Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(aside));
    }

    private static void Save(TarEntry entry, OpenFolder folder, string name)
    {
        using (var file = new FileStream(folder.OpenOrCreate(name), FileAccess.Write))
        {
            entry.DataStream!.CopyTo(file);
            if (file.Position != entry.Length)
                throw new IOException($"the engine has sent only a part of {entry.Name}");
        }
        var facts = folder.Look(name)!.Value;
        folder.MakeLike(name, facts with
        {
            Mode = (uint)FileKind.File | ((uint)entry.Mode & 0b111_111_111),
            Owner = (uint)entry.Uid,
            Group = (uint)entry.Gid,
        }, s_noAttributes);
    }

    private static void Copy(OpenFolder from, string name, OpenFolder to, string newName)
    {
        using var source = from.OpenToRead(name);
        if (source is null)
            return;
        var facts = source.Look();
        to.Remove(Partial);
        using (var target = to.OpenToWrite(Partial))
        {
            target.Resize(facts.Size);
            source.CopyTo(target, 0, facts.Size);
        }
        to.MakeLike(Partial, facts, from.Attributes(name).ReadAll());
        to.Move(Partial, to, newName);
    }

    /// <summary>Its journals go with it, or they would be applied to the file that takes its place.</summary>
    private static string SetAside(OpenFolder folder, string name)
    {
        var aside = Enumerable.Range(1, int.MaxValue).Select(number => $"replaced-{number}-{name}")
            .First(free => folder.Look(free) is null);
        foreach (var (source, target) in DatabaseFiles.JournalsOf(name).Zip(DatabaseFiles.JournalsOf(aside)).Append((name, aside)))
        {
            if (folder.Look(source) is not null)
                folder.Move(source, folder, target);
        }
        return aside;
    }

    private bool IsInUse(string volume) => Disk.Look($"{volumes}/{volume}/{Name}")?.Kind == FileKind.File;

    private bool IsRetired(string volume) => !IsInUse(volume) && Disk.Look($"{volumes}/{volume}/{Moved}")?.Kind == FileKind.Folder
        && Disk.Look($"{volumes}/{volume}/{Moved}/{Name}")?.Kind == FileKind.File;

    private void Rename(string volume, bool isRetired)
    {
        var (inUse, retired) = ($"{volumes}/{volume}/{Name}", $"{volumes}/{volume}/{Moved}/{Name}");
        Disk.Rename(isRetired ? inUse : retired, isRetired ? retired : inUse);
        Disk.Flush($"{volumes}/{volume}");
    }

    /// <summary>Missing folders get the owner of the volume. No symlink is followed.</summary>
    private OpenFolder OpenParent(FilePlace place, out string name)
    {
        var names = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(place.Path)).Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (names.Length == 0 || names.Any(part => part is "." or ".."))
            throw new IOException($"{place.Path} is not a path within {place.Folder}");
        var folder = OpenFolder.At($"{volumes}/{place.Folder}");
        var facts = folder.Look(".")!.Value with { Mode = (uint)FileKind.Folder | FolderMode };
        foreach (var part in names[..^1])
        {
            using var parent = folder;
            if (parent.Look(part) is null)
            {
                parent.Make(part, facts);
                parent.MakeLike(part, facts, s_noAttributes);
            }
            folder = parent.Enter(part) ?? throw new IOException($"{part} in {place.Folder} is not a folder");
        }
        name = names[^1];
        return folder;
    }
}
