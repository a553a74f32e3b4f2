using System.Text;
using Skep.Client;
using Skep.Simulation.Deployments.Cluster;
using Skep.Volumes;
using Skep.Volumes.Helpers;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Simulation.Deployments.Volumes;

/// <summary>
/// Stands for the program beside the data. A copy takes time, and has the content that its source had when it began. A
/// swap goes on without its command, and a power loss leaves it half done.
/// </summary>
internal sealed class SimulatedHelper(VolumeWorld world, SimulatedHost host, HelperSpec spec)
{
    private readonly SimulatedDisks _disks = world.Disks;
    private readonly Dictionary<string, VolumeCopy> _volumes = spec.Volumes.ToDictionary(
        mount => Path.GetFileName(mount.Target),
        mount => host.EnsureVolume(HelperSpec.FolderOf(mount) is { } folder ? host.Resolve(folder.Path) : mount.Source));
    private readonly int _boots = host.Boots;
    private Dictionary<string, List<string>> _staged = [];
    private SimulatedHelper? _source;
    private bool _discardsAtEnd;
    private bool _hasEnded;

    public string Name { get; } = world.Cluster.NewId();

    public SimulatedHost Host => host;

    public IEnumerable<string> Volumes => _volumes.Keys;

    public bool HasPower => host.IsUp && host.Boots == _boots;

    public bool IsAlive => HasPower && !_hasEnded;

    public void End()
    {
        if (IsAlive)
            Apply(new Finish(), []);
        _hasEnded = true;
    }

    /// <returns>The reply; null if the helper has ended meanwhile.</returns>
    public async Task<object?> DoAsync(HelperRequest request)
    {
        if (!IsAlive)
            return null;
        if (request is Swap swap)
            return await SwapAsync(swap);
        var before = (request is Receive ? _source! : this)._volumes.ToDictionary(volume => volume.Key, volume => volume.Value.Writes.ToList());
        var isQuick = request is Inspect or LookAtFolder or Identify or Mark or WriteStamp or ListWriters;
        await world.Cluster.Loop.Delay(world.Cluster.Between(0.01, isQuick ? 0.2 : 4));
        return IsAlive ? Apply(request, before) : null;
    }

    private async Task<object?> SwapAsync(Swap swap)
    {
        var incoming = swap.Lineages.Keys.ToDictionary(
            volume => volume, volume => StateOf(volume).Incoming ?? throw new CommandException("there is no incoming data"));
        foreach (var volume in incoming.Keys)
        {
            (StateOf(volume).Mark, StateOf(volume).Incoming) = (Skep.Volumes.Files.CopyMark.Incomplete, null);
            _disks.Replace(_volumes[volume], [SimulatedDisks.Torn]);
        }
        await world.Cluster.Loop.Delay(world.Cluster.Between(0.01, 2));
        if (!HasPower)
            return null;
        foreach (var (volume, lineage) in swap.Lineages)
        {
            _disks.Replace(_volumes[volume], incoming[volume]);
            StateOf(volume).Mark = lineage is null ? null : new(lineage, _disks.Inspect(_volumes[volume]).Fingerprint);
        }
        return new Done();
    }

    private object Apply(HelperRequest request, Dictionary<string, List<string>> before)
    {
        if (request is Receive or Download or LoadKept or Stage or Keep { Volumes.Count: > 0 }
            && _disks.FillingUp.Contains(host))
            throw new CommandException("No space left on device");
        switch (request)
        {
            case Inspect:
                var disk = _disks.Inspect(host, _volumes.Values);
                return disk with { Volumes = [.. disk.Volumes.Zip(_volumes.Keys, (report, name) => report with { Volume = name })] };
            case LookAtFolder look:
                return LookAt(look);
            case Identify identify:
                return StateOf(identify.Volume).Id;
            case UseAsScratch:
                _volumes.Values.ToList().ForEach(copy => _disks.Replace(copy, []));
                break;
            case Send send:
                world.Helpers.Single(helper => helper.Name == send.To.Hostname)._source = this;
                break;
            case Receive:
                if (!_source!.IsAlive)
                    throw new CommandException("the node with the data does not answer");
                foreach (var (volume, writes) in before)
                    StateOf(volume).Incoming = writes;
                return new Skep.Volumes.Copying.PassResult(1, 1, 1);
            case Seed seed:
                StateOf(seed.Volume).Incoming = [.. _volumes[seed.Volume].Writes];
                if (seed.Moves)
                    _disks.Replace(_volumes[seed.Volume], []);
                break;
            case Keep keep:
                var isNeeded = keep.KeepsEmpty || keep.Volumes.Any(volume => before[volume].Count > 0);
                return keep.Name is not null && isNeeded ? KeepAs(keep, before) : "";
            case ListKept:
                return _disks.Kept.Where(kept => kept.Key.Host == host)
                    .Select(kept => new KeptCopy(kept.Key.Volume, kept.Key.Name, SimulatedDisks.SizeOf(kept.Value))).ToArray();
            case LoadKept load:
                StateOf(load.Into).Incoming = [.. _disks.Kept.GetValueOrDefault((host, load.Volume, load.Name))
                    ?? throw new CommandException("no such copy")];
                break;
            case RemoveKept remove:
                world.Referee.Lose(() => _disks.Kept.Remove((host, remove.Volume, remove.Name)));
                break;
            case RemoveVolume remove:
                var existed = host.Volumes.ContainsKey(remove.Volume);
                world.Referee.Lose(() => host.Volumes.Remove(remove.Volume));
                return existed;
            case Discard { IsDeferred: true }:
                _discardsAtEnd = true;
                break;
            case Discard:
            case Finish when _discardsAtEnd:
                _volumes.Keys.ToList().ForEach(volume => StateOf(volume).Incoming = null);
                break;
            case Finish or ClearStaging:
                break;
            case Mark mark:
                StateOf(mark.Volume).Mark = mark.As;
                break;
            case WriteStamp write:
                _disks.Stamps[host][write.Volume] = write.Stamp;
                break;
            case ListWriters list:
                return world.PlainMounts.Where(copy => (copy.Host, copy.Name) == (host, list.Volume)).Select(_ => "importer").ToArray();
            case Stage:
                _staged = before;
                break;
            case OpenRepository open:
                return world.Storage.Open(open.Volume, open.Creates);
            case Upload upload:
                return world.Storage.Upload(upload, (upload.IsStaged ? _staged : before)[upload.Volume]);
            case Download download:
                StateOf(download.Into).Incoming = [.. world.Storage.Download(download.Volume, download.Snapshot)];
                break;
            case Forget forget:
                world.Storage.Forget(forget);
                break;
            case ReadSecret read:
                var id = spec.Secrets.Single(secret => secret.File!.Name == read.Name).SecretID;
                return Encoding.UTF8.GetString(world.Cluster.State.Secrets.GetValueOrDefault(id)!.Spec.Data.Span);
            default:
                throw new NotSupportedException($"{request}");
        }
        return new Done();
    }

    private FolderReport LookAt(LookAtFolder look)
    {
        if (host.Links.Keys.FirstOrDefault(link => Docker.MountStorage.IsWithin(look.Path, link)) is { } link)
            return new(FolderState.Link, link);
        if (!look.Creates && !host.Volumes.ContainsKey(look.Path))
            return new(FolderState.Missing, look.Path);
        if (host.MountPoints.FirstOrDefault(point => Docker.MountStorage.IsWithin(point, look.Path)) is { } nested)
            return new(FolderState.Mount, nested);
        world.AfterFolderCheck?.Invoke(host);
        return new(FolderState.Usable, look.Path, _disks.StateOf(host.EnsureVolume(look.Path)).Id);
    }

    private string KeepAs(Keep keep, Dictionary<string, List<string>> content)
    {
        var name = keep.Name!;
        while (keep.Volumes.Any(volume => _disks.Kept.ContainsKey((host, volume, name))))
            name += "-2";
        foreach (var volume in keep.Volumes)
            _disks.Kept[(host, volume, name)] = content[volume];
        return name;
    }

    private DirectoryState StateOf(string volume) => _disks.StateOf(_volumes[volume]);
}
