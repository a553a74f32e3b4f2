using Skep.Planning.Volumes;
using Skep.Volumes.Moving;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.Helpers;

internal enum FolderState
{
    Usable,
    Missing,
    Link,
    NoFolder,

    /// <summary>Another file system is mounted below it.</summary>
    Mount,

    /// <summary>It is in an engine's data root.</summary>
    DataRoot,
}

/// <summary>What a node has at the path of a host folder.</summary>
/// <param name="At">The path that has this state: the folder, or one above or below it.</param>
/// <param name="Id">Of a usable folder: its device and inode.</param>
internal sealed record FolderReport(FolderState State, string At, string Id = "");

/// <summary>
/// Checks host folders on their node before a helper gets them. An engine follows symbolic links when it mounts a path, so
/// a separate helper looks at the host's file system. The helper that reads an application's files must not see that.
/// </summary>
internal sealed class FolderCheck(Types.Node node, IReadOnlyDictionary<SavedFolder, FolderReport> reports)
{
    /// <exception cref="CommandException">A folder must not be used.</exception>
    public static async Task<FolderCheck> RunAsync(VolumeContext context, HelperSpec spec, CancellationToken cancellation)
    {
        var reports = new Dictionary<SavedFolder, FolderReport>();
        var folders = spec.Volumes.Select(HelperSpec.FolderOf).OfType<SavedFolder>().ToList();
        if (folders.Count == 0)
            return new(spec.Node, reports);
        var faults = folders.Select(folder => FolderRules.PathFault(folder) ?? StorageFault(folder, spec));
        if (faults.OfType<string>().FirstOrDefault() is { } fault)
            throw new CommandException(fault);
        var host = new HelperSpec(spec.Node) { HasHost = true, CreatesFolders = spec.CreatesFolders };
        await using var helper = await Helper.StartAsync(context, host, cancellation);
        async Task LookAsync(SavedFolder folder, bool creates)
        {
            var report = reports[folder] = await helper.AskAsync(new LookAtFolder(folder.Path, creates), cancellation);
            if (report.State != FolderState.Missing || !spec.CreatesFolders || creates)
                Refuse(folder, report, spec.Node.Description.Hostname);
        }
        foreach (var folder in folders)
            await LookAsync(folder, creates: false);
        foreach (var folder in folders.FindAll(folder => reports[folder].State == FolderState.Missing))
            await LookAsync(folder, creates: true);
        return new(spec.Node, reports);
    }

    /// <exception cref="CommandException">The helper has got another folder than the one that was checked.</exception>
    public async Task ConfirmAsync(Helper helper, CancellationToken cancellation)
    {
        foreach (var (folder, report) in reports)
        {
            if (await helper.AskAsync(new Identify(folder.Volume), cancellation) != report.Id)
                throw new CommandException($"{folder.Path} on {node.Description.Hostname} was replaced while Skep checked it. Try again");
        }
    }

    private static string? StorageFault(SavedFolder folder, HelperSpec spec) =>
        spec.Repositories.FirstOrDefault(location => folder.Overlaps(location.Place)) is { } inside
            ? $"the backups in {inside.Place} overlap with {folder.Path}, and a restore would replace them. Choose another storage"
            : null;

    private static void Refuse(SavedFolder folder, FolderReport report, string node)
    {
        var (problem, remedy) = report.State switch
        {
            FolderState.Usable => ("", ""),
            FolderState.Missing =>
                ("does not exist", $"Check that its disk is mounted, or restore it: skep volume restore {folder.Volume}"),
            FolderState.Link => ("is a symbolic link", "Mount the real path, and list that under x-backup's folders"),
            FolderState.NoFolder => ("is not a folder", "Mount a folder, and list that under x-backup's folders"),
            FolderState.Mount => ("is a mount of its own", "Unmount it, or mount it outside the folder"),
            _ => ("is Docker's data root", "Mount a named volume, or a folder outside it"),
        };
        if (problem.Length > 0)
            throw new NodeRefusalException($"cannot use the folder {folder.Path} on {node}: {report.At} {problem}", remedy);
    }
}
