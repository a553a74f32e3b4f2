using Skep.Stacks.Engine;
using Skep.Volumes.Generations;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;

namespace Skep.Volumes;

/// <summary>The volume helpers, for the deployment engine.</summary>
public sealed class VolumeAccess(VolumeContext context) : IVolumeAccess
{
    public Task ResumeAsync(IReadOnlySet<string> volumes, CancellationToken cancellation) =>
        new PauseRecovery(context).RunAsync(volumes, cancellation);

    public Task MoveFilesAsync(
        IReadOnlyList<Planning.Databases.FileMove> moves, Types.Node node, Action committing, CancellationToken cancellation) =>
        new Databases.FileMoveRun(context, moves, node).RunAsync(committing, cancellation);

    public async Task<CopyContent> InspectAsync(string volume, Types.Node node, CancellationToken cancellation)
    {
        try
        {
            var copy = NodeCopy.Of(node, await Helper.InspectAsync(context, node, [VolumeUse.Plain(volume)], cancellation), volume);
            return !copy.HasData ? CopyContent.Empty : copy.IsAsLeft ? CopyContent.OldCopy : CopyContent.Data;
        }
        catch (Exception e) when (e is CommandException or IOException)
        {
            context.Report($"note: cannot see whether {volume} on {node.Description.Hostname} is empty or an old copy, "
                + "since no helper container runs there. Skep assumes that it has data. See: skep image up");
            return CopyContent.Data;
        }
    }

    public async Task<bool> MayHaveChangedAsync(Types.Mount storage, Types.Node node, DateTimeOffset since, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(storage);
        // A template would name other storage in the helper than in the service.
        if (storage.Source.Contains("{{", StringComparison.Ordinal))
            return true;
        var mount = storage.Type == "bind"
            ? new() { Type = "bind", Source = storage.Source, Target = $"{VolumeProgram.Folder}/folder", ReadOnly = true }
            : HelperSpec.MountOf(storage);
        try
        {
            await using var helper = await Helper.StartAsync(context, new(node) { Volumes = [mount] }, cancellation);
            var disk = await helper.AskAsync(new HelperRequest.Inspect(), cancellation, $"looking for new writes in {storage.Source}");
            return disk.Volumes is not [var report] || (!report.IsEmpty && report.Changed >= since);
        }
        catch (Exception e) when (e is CommandException or IOException)
        {
            context.Report($"note: cannot see whether {storage.Source} has new writes, so Skep assumes that it has: {e.Message}");
            return true;
        }
    }

    public async Task<TimeSpan?> PingAsync(Types.Node node, string address, CancellationToken cancellation)
    {
        try
        {
            return context.Program is { } program
                ? await RoundTrip.FromAsync(context, await program(cancellation), node, address, cancellation)
                : null;
        }
        catch (Exception e) when (e is CommandException or IOException)
        {
            context.Report($"note: cannot measure the link from {node.Description.Hostname} to {address}: {e.Message}");
            return null;
        }
    }

    public async Task ConfirmAsync(IReadOnlyList<string> records, CancellationToken cancellation)
    {
        List<string> faults;
        try
        {
            var results = await new VolumeConfirmation(context).RunAsync(records.Distinct(), cancellation);
            faults = [.. results.Select(result => result.Fault).OfType<string>()];
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException)
        {
            faults = [e.Message];
        }
        foreach (var fault in faults)
        {
            context.Report("note: the nodes were not told which storage the services have left, so a restore of the cluster's "
                + $"state could return to it ({fault.TrimEnd('.')}). To tell them: skep volume confirm");
        }
    }
}
