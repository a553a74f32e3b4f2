using System.Collections.Concurrent;
using Skep.Lab.Experiments;

namespace Skep.Lab.Cloud;

/// <summary>The machines of a simulated cloud. Each has an address of its own on the loopback, so hundreds fit on one real machine.</summary>
internal sealed class SimulatedHosts : ICloudHost, IAsyncDisposable
{
    /// <summary>The last number of an address goes from 1 to this.</summary>
    private const int HostsOfNetwork = 250;

    private readonly string _folder;
    private readonly string _program;
    private readonly bool _areBare;
    private readonly EngineParts _parts;
    private readonly Lazy<Task<string>> _skepdVersion;
    private readonly ConcurrentDictionary<string, SimulatedHost> _hosts = new();
    private readonly ConcurrentDictionary<long, SimulatedHost> _machines = new();
    private int _made;

    /// <param name="network">The first two numbers of all addresses, such as 127.77.</param>
    /// <param name="folder">Where the hosts keep their files.</param>
    /// <param name="areBare">Whether new hosts have neither the Docker Engine nor skepd.</param>
    /// <exception cref="CommandException">There is no skepd on this machine.</exception>
    public SimulatedHosts(string network, string folder, bool areBare, int seed)
    {
        (Network, _folder, _areBare) = (network, folder, areBare);
        _program = LabSkepd.Find();
        _parts = new EngineParts(seed);
        _skepdVersion = new Lazy<Task<string>>(async () => (await SystemCommand.RunAsync(_program, "--version")).Split(' ', StringSplitOptions.RemoveEmptyEntries)[2].Trim());
    }

    public string Network { get; }

    /// <summary>What `skepd --version` says on this machine.</summary>
    public Task<string> SkepdVersionAsync() => _skepdVersion.Value;

    /// <summary>The addresses of the first hosts as the pattern that skep up takes.</summary>
    public static string Pattern(string network, int count) =>
        string.Create(CultureInfo.InvariantCulture, $"root@{network}.{(count <= HostsOfNetwork ? $"0.[1:{count}]" : $"[0:{(count - 1) / HostsOfNetwork}].[1:{HostsOfNetwork}]")}");

    public SimulatedHost? Find(string address) => _hosts.GetValueOrDefault(address);

    public async Task<string> BootAsync(CloudMachine machine, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(machine);
        var host = _machines.GetValueOrDefault(machine.Id) ?? (_machines[machine.Id] = await AddAsync(machine.Name));
        await host.BootAsync();
        return host.Address;
    }

    public Task PowerOffAsync(CloudMachine machine, CancellationToken cancellation) => _machines.TryGetValue(machine.Id, out var host) ? host.PowerOffAsync() : Task.CompletedTask;

    public async Task DestroyAsync(CloudMachine machine, CancellationToken cancellation)
    {
        if (!_machines.TryRemove(machine.Id, out var host))
            return;
        _hosts.TryRemove(host.Address, out _);
        await host.DisposeAsync();
    }

    /// <summary>Makes a host at the next address, and leaves it off.</summary>
    public async Task<SimulatedHost> AddAsync(string? name = null)
    {
        var number = Interlocked.Increment(ref _made);
        var address = string.Create(CultureInfo.InvariantCulture, $"{Network}.{(number - 1) / HostsOfNetwork}.{((number - 1) % HostsOfNetwork) + 1}");
        return _hosts[address] = new SimulatedHost(name ?? $"host-{number}", address, Path.Combine(_folder, address), _program, _parts)
        {
            HasEngine = !_areBare,
            SkepdVersion = _areBare ? null : await SkepdVersionAsync(),
        };
    }

    public async ValueTask DisposeAsync()
    {
        await Parallel.ForEachAsync(_hosts.Values, async (host, _) => await host.DisposeAsync());
        _parts.Dispose();
    }
}
