using Skep.Lab.Sites;

namespace Skep.Lab.Experiments;

/// <summary>An experiment's own network and folder. At the end, both are removed with all processes in them, whatever happens.</summary>
internal sealed class ExperimentHost : IAsyncDisposable
{
    private readonly bool _keepsFolder;

    private ExperimentHost(LabNetwork network, SiteLayout? sites, bool keepsFolder)
    {
        Network = network;
        Sites = sites is null ? null : new(sites);
        _keepsFolder = keepsFolder;
        Remove(Folder);
        Directory.CreateDirectory(Folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    public static string OwnFolder => FolderOf(LabNetwork.OwnName);

    /// <summary>That of the engines, and without sites of the managers too.</summary>
    public LabNetwork Network { get; }

    public SiteNetwork? Sites { get; }

    /// <summary>The folder for logs and data.</summary>
    public string Folder { get; } = OwnFolder;

    /// <param name="keepsFolder">Whether the folder stays at the end.</param>
    /// <exception cref="CommandException">The network cannot be made here. The message says why.</exception>
    public static async Task<ExperimentHost> CreateAsync(ExperimentPlan plan, bool keepsFolder)
    {
        foreach (var left in await LabNetwork.RemoveLeftAsync())
        {
            Remove(FolderOf(left));
            CpuLimits.Remove(left);
        }
        var host = new ExperimentHost(await LabNetwork.CreateAsync(), plan.Sites, keepsFolder);
        try
        {
            await (host.Sites?.ConnectAsync(host.Network, plan.Seed) ?? RouteManagersAsync(host.Network));
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <param name="number">The manager's, from 1.</param>
    public LabAddress AddressOf(int number) => Sites?.AddressOf(number) ?? new(Network, FormattableString.Invariant($"127.0.1.{number}"));

    public async ValueTask DisposeAsync()
    {
        if (Sites is not null)
            await Sites.DisposeAsync();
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

    /// <summary>
    /// Managers know each other's connections by the source address. With this route, that is the destination's, and not
    /// 127.0.0.1, which the engines bind to.
    /// </summary>
    private static async Task RouteManagersAsync(LabNetwork network) =>
        await SystemCommand.RunAsync("ip", "-n", network.Name, "route", "add", "local", "127.0.1.0/24", "dev", "lo");

    private static string FolderOf(string network) => Path.Combine(Path.GetTempPath(), network);

    private static void Remove(string folder) => Retry(() =>
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
    });
}
