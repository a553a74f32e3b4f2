namespace Skep.Lab.Experiments;

/// <summary>An experiment's own network and folder. At the end, both are removed with all processes in them, whatever happens.</summary>
internal sealed class ExperimentHost : IAsyncDisposable
{
    private readonly bool _keepsFolder;

    private ExperimentHost(LabNetwork network, bool keepsFolder)
    {
        Network = network;
        _keepsFolder = keepsFolder;
        Folder = FolderOf(network.Name);
        Directory.CreateDirectory(Folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    public LabNetwork Network { get; }

    /// <summary>The folder for logs and data.</summary>
    public string Folder { get; }

    /// <param name="keepsFolder">Whether the folder stays at the end.</param>
    /// <exception cref="CommandException">The network cannot be made here. The message says why.</exception>
    public static async Task<ExperimentHost> CreateAsync(bool keepsFolder)
    {
        foreach (var left in await LabNetwork.RemoveLeftAsync())
        {
            Remove(FolderOf(left));
            CpuLimits.Remove(left);
        }
        return new ExperimentHost(await LabNetwork.CreateAsync(), keepsFolder);
    }

    public async ValueTask DisposeAsync()
    {
        await Network.DisposeAsync();
        CpuLimits.Remove(Network.Name);
        if (!_keepsFolder)
            Remove(Folder);
    }

    /// <summary>A process that was just killed may still write to its folder, or be in its cgroup.</summary>
    public static void Retry(Action removal)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                removal();
                return;
            }
            catch (IOException) when (attempt < 20)
            {
                Thread.Sleep(100);
            }
        }
    }

    private static string FolderOf(string network) => Path.Combine(Path.GetTempPath(), network);

    private static void Remove(string folder) => Retry(() =>
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
    });
}
