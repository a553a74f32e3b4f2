using Skep.Planning;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;
using Skep.View;
using Skep.Volumes.Copying;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Importing;

/// <summary>
/// Copies a local folder into a volume, as a move does with this process as the sending side. Until all data is on the
/// node's disk, the volume's record says that it is incomplete.
/// </summary>
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
/// <param name="replaces">Whether data in the volume may be lost.</param>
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
        ImportPlan.CheckStopped(volume, cluster);
        await using var leases = new Leases(context, "");
        var searches = await new VolumeProbe(context, leases).SearchAsync([volume], cluster, cancellation);
        return ImportPlan.Of(volume, node, replaces, cluster with { VolumeSearches = searches });
    }

    /// <exception cref="CommandException">It has failed. The message says whether the volume was changed.</exception>
    public Task<PassResult> RunAsync(
        ImportPlan plan, ImportFolder folder, VolumeProgram program, TimeSpan timeout, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(plan);
        return NodeWatch.DuringAsync(_api, [plan.Node], async stop =>
        {
            await using var helpers = new HelperServices(_api, host, program);
            var (leader, upload) = await helpers.StartUploadAsync(
                new("to", plan.Node, ["volume", "receive"], [Helper.MountOf(plan.Mount)]), stop);
            await using var receiver = leader;
            await using var connection = upload;
            await using var leases = new Leases(context, "skep volume import");
            await leases.LockVolumesAsync([plan.Volume], timeout, stop);
            return await leases.KeepDuringAsync(locked => ImportAsync(plan, folder, receiver, connection, locked), stop);
        }, cancellation);
    }

    private async Task<PassResult> ImportAsync(
        ImportPlan plan, ImportFolder folder, Leader receiver, Stream connection, CancellationToken cancellation)
    {
        var cluster = await ReadAsync(cancellation);
        ImportPlan.CheckStopped(plan.Volume, cluster);
        if (cluster.VolumeRecords.GetValueOrDefault(plan.Volume) != plan.Record)
            throw new CommandException(
                $"another command has changed {plan.Volume} meanwhile, so nothing was imported. Try again");
        // Some nodes cannot answer before a helper runs there.
        var isResumed = plan.Record is { IsImporting: true } && plan.Record.NodeId == plan.Node.ID;
        if (await receiver.AskAsync(LedCopy.Others, cancellation) is [_, ..] && !replaces && !isResumed)
            throw new CommandException(
                $"{plan.Volume} has data on {plan.Hostname}. To replace it, back it up and add --replace");

        var store = new VolumeRecordStore(_api);
        var record = new VolumeRecord(plan.Volume, "", plan.Node.ID, plan.Hostname);
        await store.WriteAsync(plan.Volume, record with { IsImporting = true }, cancellation);
        try
        {
            var result = await CopyAsync(plan, folder, receiver, connection, cancellation);
            ImportPlan.CheckStopped(plan.Volume, await ReadAsync(cancellation));
            await receiver.AskAsync(LedCopy.IsOriginal, cancellation);
            await store.WriteAsync(plan.Volume, record, cancellation);
            return result;
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException)
        {
            var reason = e is OperationCanceledException ? "the import was interrupted" : e.Message.TrimEnd('.');
            throw new CommandException(
                $"{reason}. {plan.Volume} is incomplete, and cannot be deployed. Repeat the command to continue");
        }
    }

    private async Task<PassResult> CopyAsync(
        ImportPlan plan, ImportFolder folder, Leader receiver, Stream connection, CancellationToken cancellation)
    {
        var before = ImportFolder.Read(folder.Path, cancellation);
        // The sender ends with its connection, and reports its own failures through the receiver.
        _ = Task.Factory.StartNew(() =>
        {
            using var input = new BinaryReader(new BufferedStream(new BlockingStream(connection), BufferSize));
            using var output = new BinaryWriter(new BufferedStream(new BlockingStream(connection), BufferSize));
            new CopySource(new Dictionary<string, string> { [plan.Volume] = folder.DiskPath }, input, output).Run();
        }, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        var answer = await receiver.AskAsync(LedCopy.LastPass, cancellation, (done, total) =>
            context.Progress.Waiting($"copied {Quantities.Size(Math.Min(done, total))} of {Quantities.Size(total)}"));
        if (ImportFolder.Read(folder.Path, cancellation) != before)
            throw new CommandException($"{folder.Path} has changed during the copy. Stop the program that writes to it");
        return new(before.Files, Leader.Number(answer[1]), Leader.Number(answer[2]));
    }

    private async Task<ClusterFacts> ReadAsync(CancellationToken cancellation) => new()
    {
        Others = await _api.ListAsync<Types.Service>("/services", cancellation),
        Tasks = (await _api.ListAsync<Types.Task>("/tasks", cancellation)).ToLookup(task => task.ServiceID),
        Nodes = await _api.ListAsync<Types.Node>("/nodes", cancellation),
        VolumeRecords = await new VolumeRecordStore(_api).ReadAllAsync(cancellation),
    };
}
