using System.Runtime.Versioning;
using Skep.Planning;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;
using Skep.Volumes.Copying;
using Skep.Volumes.Generations;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Importing;

/// <summary>
/// Copies a local folder into a volume, as a move does with this process as the sending side. Until all data is on the
/// node's disk, the volume's record says that it is incomplete.
/// </summary>
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
/// <param name="replaces">Whether data in the volume may be replaced. It is kept all the same.</param>
[SupportedOSPlatform("linux")]
public sealed class VolumeImport(DeployContext context, string? host, bool replaces)
{
    private const int BufferSize = 256 << 10;

    private readonly DockerApi _api = context.Api;

    /// <inheritdoc cref="ImportPlan.Of"/>
    public async Task<ImportPlan> PlanAsync(string volume, string? node, CancellationToken cancellation)
    {
        if (await _api.NamespaceAsync(cancellation) is [_, ..])
            throw new CommandException("volumes cannot be imported from within a namespace. Ask an admin");
        var cluster = await ReadAsync(cancellation);
        await using var leases = new Leases(context, "");
        var searches = await new VolumeProbe(context, leases).SearchAsync([volume], cluster, cancellation);
        return ImportPlan.Of(volume, node, replaces, cluster with { VolumeSearches = searches });
    }

    /// <exception cref="CommandException">It has failed. The message says whether the volume was changed.</exception>
    public async Task<PassResult> RunAsync(
        ImportPlan plan, ImportFolder folder, VolumeProgram program, TimeSpan timeout, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(plan);
        var helpers = new HelperServices(context, host, _ => Task.FromResult(program));
        var volumes = new VolumeContext(context, helpers) { Timeout = timeout };
        if (plan.Stopped.Count > 0)
            return await SwapInAsync(plan, folder, volumes, helpers, cancellation);
        await using var leases = new Leases(context, "skep volume import");
        await leases.LockDataAsync([plan.Volume], timeout, cancellation);
        await leases.LockVolumesAsync([plan.Volume], timeout, cancellation);
        await using var renewal = leases.Renew(cancellation);
        var locked = renewal.Token;
        await helpers.RemoveAsync([plan.Volume], locked);
        await using var writers = new PlainWriters(volumes, locked);
        if (plan.Copies.Contains(plan.Hostname))
            writers.Watch(plan.Node, [plan.Volume]);
        await using var receiver = await Helper.StartAsync(
            volumes, new(plan.Node) { Volumes = [HelperSpec.MountOf(plan.Mount)], HasKeptCopies = replaces }, locked);
        await writers.RefuseAsync();
        var result = await ImportAsync(plan, folder, receiver, helpers, locked);
        await new ProjectJobs(volumes).MakeDueAsync((await ReadAsync(locked)).UsersOf(plan.Volume), _ => null, locked);
        return result;
    }

    /// <summary>With running services, an import is a restore whose data comes from this machine.</summary>
    private async Task<PassResult> SwapInAsync(
        ImportPlan plan, ImportFolder folder, VolumeContext volumes, HelperServices helpers, CancellationToken cancellation)
    {
        var place = await MovePlan.ReadAsync(_api, plan.Volume, plan.Node.ID, isSaved: true, cancellation);
        if (!place.Stays)
            throw new CommandException(
                $"{place.ServiceNames} uses {plan.Volume} on {place.From.Description.Hostname}. "
                + $"To import there, add --node {place.From.Description.Hostname}");
        await using var command = new VolumeCommand(volumes, VolumeRestore.Activity);
        await command.BeginAsync([place], cancellation);
        PassResult result;
        var spec = new HelperSpec(plan.Node) { Volumes = [HelperSpec.MountOf(plan.Mount)] };
        await using (var receiver = await Helper.StartAsync(volumes, spec, command.Token))
        {
            var disk = await receiver.AskAsync(new HelperRequest.Inspect(), command.Token);
            disk.Require(folder.Size + disk.Of(plan.Volume).Allocated, plan.Node, "the folder and a copy of the present data");
            result = await CopyAsync(plan, folder, receiver, helpers, command.Token);
        }
        var sources = new Dictionary<string, RestoreSource> { [plan.Volume] = new RestoreSource.Received() };
        await new VolumeRestore(volumes).RunAsync(command, [new(place, sources)]);
        return result;
    }

    private async Task<PassResult> ImportAsync(
        ImportPlan plan, ImportFolder folder, Helper receiver, HelperServices helpers, CancellationToken cancellation)
    {
        var cluster = await ReadAsync(cancellation);
        ImportPlan.CheckStopped(plan.Volume, cluster);
        if (cluster.VolumeRecords.GetValueOrDefault(plan.Volume) != plan.Record)
            throw new CommandException(
                $"another command has changed {plan.Volume} meanwhile, so nothing was imported. Try again");
        // Some nodes cannot answer before a helper runs there.
        var isResumed = plan.Record is { IsImporting: true } && plan.Record.NodeId == plan.Node.ID;
        var disk = await receiver.AskAsync(new HelperRequest.Inspect(), cancellation);
        if (!disk.Of(plan.Volume).IsEmpty && !isResumed)
            await KeepAsync(plan, disk, receiver, cancellation);
        if ((await BackupRecord.ListAsync(_api, cancellation)).GetValueOrDefault(plan.Volume) is { } backups)
            await backups.AddSourceAsync(_api, disk.Of(plan.Volume).DirectoryId, hasDiverged: true, cancellation);

        var store = new VolumeRecordStore(_api);
        var record = new VolumeRecord(plan.Volume, plan.Record?.Id is [_, ..] id ? id : context.NewId(), plan.Node.ID, plan.Hostname)
        {
            FirstStart = FirstStart.Pending,
            Generation = plan.Record?.Generation ?? 0,
        }.Advance(context.Clock.GetUtcNow());
        await store.WriteAsync(plan.Volume, record with { IsImporting = true }, cancellation);
        try
        {
            var result = await CopyAsync(plan, folder, receiver, helpers, cancellation);
            ImportPlan.CheckStopped(plan.Volume, await ReadAsync(cancellation));
            await receiver.AskAsync(new HelperRequest.Mark(plan.Volume, null), cancellation);
            var copy = NodeCopy.Of(plan.Node, disk, plan.Volume);
            record = await Stamping.WriteAsync(record with { Replaced = record.Generation }, copy, receiver, cancellation);
            await store.WriteAsync(plan.Volume, record, cancellation);
            return result;
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException)
        {
            var reason = e is OperationCanceledException ? "the import was interrupted" : e.Message.TrimEnd('.');
            throw new CommandException(
                $"{reason}. {plan.Volume} is incomplete, and cannot be deployed. "
                + $"To continue: skep volume import {plan.Volume} {ShellWord.Quote(folder.Path)} --node {plan.Hostname}"
                + (replaces ? " --replace" : ""));
        }
    }

    private async Task KeepAsync(ImportPlan plan, DiskReport disk, Helper receiver, CancellationToken cancellation)
    {
        if (!replaces)
            throw new CommandException($"{plan.Volume} has data on {plan.Hostname}. Add --replace, which keeps a copy of that data");
        disk.Require(disk.Of(plan.Volume).Allocated, plan.Node, "a copy of the present data");
        var keep = new HelperRequest.Keep([plan.Volume], KeptCopy.NameAt(context.Clock.GetUtcNow()));
        var name = await receiver.AskAsync(keep, cancellation, "keeping the present data");
        context.Progress.Report(KeptCopy.Describe([plan.Volume], name, plan.Hostname));
    }

    private static async Task<PassResult> CopyAsync(
        ImportPlan plan, ImportFolder folder, Helper receiver, HelperServices helpers, CancellationToken cancellation)
    {
        var before = ImportFolder.Read(folder.Path, cancellation);
        // The helper accepts the sender only during this request.
        var receiving = receiver.AskAsync(
            new HelperRequest.Receive(IsLast: true, IsInPlace: plan.Stopped.Count == 0), cancellation, "copying");
        await using var connection = await helpers.ConnectAsSourceAsync(receiver.Address, cancellation);
        // The sender ends with its connection, and reports its own failures through the receiver.
        _ = Task.Factory.StartNew(() =>
        {
            using var input = new BinaryReader(new BufferedStream(new BlockingStream(connection), BufferSize));
            using var output = new BinaryWriter(new BufferedStream(new BlockingStream(connection), BufferSize));
            new CopySource(new Dictionary<string, string> { [plan.Volume] = folder.DiskPath }, input, output).Run();
        }, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        var result = await receiving;
        if (ImportFolder.Read(folder.Path, cancellation) != before)
            throw new CommandException($"{folder.Path} has changed during the copy. Stop the program that writes to it");
        return result with { Files = before.Files };
    }

    private async Task<ClusterFacts> ReadAsync(CancellationToken cancellation) => new()
    {
        Others = await _api.Services.ListAsync(cancellation),
        Tasks = (await _api.Tasks.ListAsync(cancellation)).ToLookup(task => task.ServiceID),
        Nodes = await _api.Nodes.ListAsync(cancellation),
        VolumeRecords = await new VolumeRecordStore(_api).ReadAllAsync(cancellation),
    };
}
