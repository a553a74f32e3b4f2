using System.Net;
using Skep.Lab.Experiments;

namespace Skep.Lab.Sites;

/// <summary>Gives the managers of each site a network namespace, and connects them and the engines by a <see cref="PacketSwitch"/>.</summary>
internal sealed class SiteNetwork(SiteLayout layout) : IAsyncDisposable
{
    /// <summary>Each of thousands of engines may have some packets waiting for the switch.</summary>
    private const string QueueLength = "30000";

    private readonly Dictionary<int, LabNetwork> _networks = [];
    private readonly List<TunDevice> _devices = [];
    private PacketSwitch? _switch;

    public SiteLayout Layout => layout;

    /// <exception cref="CommandException">A namespace or device cannot be created.</exception>
    public async Task ConnectAsync(LabNetwork engines, int seed)
    {
        var managers = new Dictionary<int, TunDevice>();
        foreach (var site in Enumerable.Range(1, layout.Managers.Managers).GroupBy(number => layout.Managers.SiteOf(number - 1)))
        {
            var network = _networks[site.Key] = await LabNetwork.CreateAsync(FormattableString.Invariant($"-site{site.Key}"));
            managers[site.Key] = await AttachAsync(network, site.Select(layout.ManagerAddress));
        }
        var device = await AttachAsync(engines, Enumerable.Range(0, layout.Map.Count).Select(SiteLayout.EnginesAddress));
        _switch = new(layout, device, managers, seed);
    }

    /// <param name="number">From 1.</param>
    public LabAddress AddressOf(int number) => new(_networks[layout.Managers.SiteOf(number - 1)], layout.ManagerAddress(number).ToString());

    /// <inheritdoc cref="PacketSwitch.CutOff"/>
    public void CutOff(int? site) => _switch!.CutOff(site);

    public async ValueTask DisposeAsync()
    {
        _switch?.Dispose();
        _devices.ForEach(device => device.Dispose());
        foreach (var network in _networks.Values)
            await network.DisposeAsync();
    }

    private async Task<TunDevice> AttachAsync(LabNetwork network, IEnumerable<IPAddress> addresses)
    {
        try
        {
            _devices.Add(await network.RunInsideAsync(() => new TunDevice()));
        }
        catch (IOException e)
        {
            throw new CommandException($"sites need TUN devices: {e.Message}");
        }
        foreach (var address in addresses)
            await SystemCommand.RunAsync("ip", "-n", network.Name, "address", "add", $"{address}/32", "dev", TunDevice.Name);
        await SystemCommand.RunAsync("ip", "-n", network.Name, "link", "set", TunDevice.Name, "txqueuelen", QueueLength, "up");
        await SystemCommand.RunAsync("ip", "-n", network.Name, "route", "add", SiteLayout.Subnet, "dev", TunDevice.Name);
        return _devices[^1];
    }
}
