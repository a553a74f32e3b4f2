using WireDns = Skep.Wire.ContainerSpec.Types.DNSConfig;

namespace Skep.Api.Swarm.Conversion;

/// <summary>
/// Converts a container's DNS settings. Name servers that are no IP addresses are neither accepted nor shown (see
/// <see cref="GoAddress"/>). Managers before 0.5.0 and older stock managers have stored such values.
/// </summary>
internal static class DnsConversion
{
    public static Types.DNSConfig ToApi(this WireDns dns) =>
        new() { Nameservers = Shown(dns).Nameservers.ToApi(), Search = dns.Search.ToApi(), Options = dns.Options.ToApi() };

    /// <exception cref="ApiException">400: a name server is no IP address.</exception>
    public static WireDns ToWire(this Types.DNSConfig dns)
    {
        var wire = new WireDns();
        wire.Nameservers.Fill(dns.Nameservers);
        wire.Search.Fill(dns.Search);
        wire.Options.Fill(dns.Options);
        // Go reads empty text as no address.
        if (wire.Nameservers.FirstOrDefault(server => server.Length > 0 && !GoAddress.IsAddress(server)) is { } invalid)
            throw new ApiException(400, $"invalid DNS server '{invalid}': use an IP address without a port, such as 10.0.0.2");
        return Shown(wire);
    }

    /// <summary>
    /// A client cannot send back what it was not shown. An update that would otherwise leave the containers running, such
    /// as scaling, keeps the hidden name servers. Any other update drops them.
    /// </summary>
    public static void KeepHidden(Wire.TaskSpec present, Wire.TaskSpec wanted)
    {
        if (present.Container?.DnsConfig is not { } stored || present.ForceUpdate != wanted.ForceUpdate)
            return;
        var shown = present.Container.Clone();
        (shown.DnsConfig, shown.PullOptions) = (Shown(stored), wanted.Container.PullOptions);
        if (shown.Equals(wanted.Container))
            wanted.Container.DnsConfig = stored.Clone();
    }

    private static WireDns Shown(WireDns dns) => new()
    {
        Nameservers = { dns.Nameservers.Where(GoAddress.IsAddress) },
        Search = { dns.Search },
        Options = { dns.Options },
    };
}
