using System.Diagnostics;

namespace Skep.Lab.Sites;

/// <summary>Carries IP packets between the engines' device and those of the managers' sites, on a thread of its own.</summary>
/// <remarks>Not every kernel has netem. Below TCP, loss causes real retransmissions, and a partition is real silence.</remarks>
internal sealed class PacketSwitch : IDisposable
{
    private const int SourceOffset = 12;
    private const int DestinationOffset = 16;
    private const int AddressBytes = 4;

    /// <summary>The packets that are read from one device before the next has its turn.</summary>
    private const int MaxBatch = 256;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(100);

    private readonly SiteLayout _layout;
    private readonly TunDevice _engines;
    private readonly IReadOnlyDictionary<int, TunDevice> _managers;
    private readonly SiteLinks<(TunDevice To, byte[] Bytes)> _links;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Thread _thread;
    private volatile bool _isDisposed;

    /// <param name="managers">By site.</param>
    public PacketSwitch(SiteLayout layout, TunDevice engines, IReadOnlyDictionary<int, TunDevice> managers, int seed)
    {
        (_layout, _engines, _managers, _links) = (layout, engines, managers, new(layout, new Random(seed)));
        _thread = new Thread(Run) { IsBackground = true, Name = "skep-switch" };
        _thread.Start();
    }

    /// <summary>Cuts a site off from all others; null joins it again.</summary>
    public void CutOff(int? site) => _links.CutOff = site;

    public void Dispose()
    {
        _isDisposed = true;
        _thread.Join();
    }

    private void Run()
    {
        TunDevice[] devices = [_engines, .. _managers.Values];
        var buffer = new byte[TunDevice.Mtu];
        while (!_isDisposed)
        {
            foreach (var device in devices)
            {
                for (var count = 0; count < MaxBatch && device.Read(buffer) is > 0 and var length; count++)
                    Send(buffer.AsSpan(0, length));
            }
            var now = _clock.Elapsed;
            while (_links.TryReceive(now, out var packet))
                packet.To.Write(packet.Bytes);
            if ((_links.NextDue - _clock.Elapsed ?? MaxWait) is { Ticks: > 0 } wait)
                TunDevice.Wait(devices, wait);
        }
    }

    private void Send(ReadOnlySpan<byte> packet)
    {
        var isVersion4 = packet.Length >= DestinationOffset + AddressBytes && packet[0] >> 4 == 4;
        if (!isVersion4 || _layout.Locate(packet.Slice(SourceOffset, AddressBytes)) is not { } from
            || _layout.Locate(packet.Slice(DestinationOffset, AddressBytes)) is not { } to)
            return;
        if ((to.IsEngine ? _engines : _managers.GetValueOrDefault(to.Site)) is { } device)
            _links.Send((device, packet.ToArray()), from.Site, to.Site, _clock.Elapsed);
    }
}
