using System.Globalization;
using System.Net;

namespace Skep.Api.Swarm.Conversion;

/// <summary>Converts networks, in the forms of /tasks, /networks and /networks/create.</summary>
internal static class NetworkConversion
{
    /// <summary>Whether the network only stands for one that every engine has, such as host. /networks shows the engine's own network instead.</summary>
    public static bool IsPredefined(this Wire.Network network) =>
        network.Spec.Annotations is { } annotations && annotations.Labels.TryGetValue("com.docker.swarm.predefined", out var value) && value == "true";

    public static Types.Network ToApi(this Wire.Network network) => new Types.Network
    {
        Spec = new Types.NetworkSpec
        {
            DriverConfiguration = network.Spec.DriverConfig.ToApi(),
            IPv6Enabled = network.Spec.Ipv6Enabled,
            Internal = network.Spec.Internal,
            Attachable = network.Spec.Attachable,
            Ingress = network.Spec.Ingress,
            IPAMOptions = ToApi(network.Spec.Ipam),
            ConfigFrom = network.Spec.Network.Length > 0 ? new Types.ConfigReferenceNetwork { Network = network.Spec.Network } : null,
            Scope = "swarm",
        }.WithAnnotations(network.Spec.Annotations),
        DriverState = network.DriverState.ToApi() ?? new Types.Driver(),
        IPAMOptions = ToApi(network.Ipam),
    }.WithMeta(network.Id, network.Meta);

    public static Types.NetworkResource ToResource(this Wire.Network network) => new()
    {
        Name = network.Spec.Annotations?.Name ?? "",
        Id = network.Id,
        Created = network.Meta?.CreatedAt,
        Scope = "swarm",
        Driver = network.DriverState?.Name ?? network.Spec.DriverConfig?.Name ?? "",
        EnableIPv6 = network.Spec.Ipv6Enabled,
        IPAM = network.Ipam is { } ipam
            ? new Types.IPAM
            {
                Driver = ipam.Driver?.Name ?? "",
                Options = ipam.Driver?.Options.ToApi(),
                Config = [.. ipam.Configs.Select(c => new Types.IPAMConfig
                {
                    Subnet = ShownPrefix(c.Subnet),
                    IPRange = ShownPrefix(c.Range),
                    Gateway = ShownAddress(c.Gateway),
                    AuxAddress = c.Reserved.ToApi(),
                })],
            }
            : new Types.IPAM(),
        Internal = network.Spec.Internal,
        Attachable = network.Spec.Attachable,
        Ingress = network.Spec.Ingress,
        ConfigFrom = new Types.ConfigReferenceNetwork { Network = network.Spec.Network },
        Options = network.DriverState?.Options.ToApi(),
        Labels = network.Spec.Annotations?.Labels.ToApi(),
    };

    public static Wire.NetworkSpec ToWire(this Types.NetworkCreateRequest create)
    {
        var spec = new Wire.NetworkSpec
        {
            Annotations = new Wire.Annotations { Name = create.Name },
            DriverConfig = new Wire.Driver { Name = create.Driver },
            Ipv6Enabled = create.EnableIPv6 ?? false,
            Internal = create.Internal,
            Attachable = create.Attachable,
            Ingress = create.Ingress,
        };
        spec.Annotations.Labels.Fill(create.Labels);
        spec.DriverConfig.Options.Fill(create.Options);
        if (create.IPAM is { } ipam)
        {
            spec.Ipam = new Wire.IPAMOptions { Driver = new Wire.Driver { Name = ipam.Driver.Length > 0 ? ipam.Driver : "default" } };
            spec.Ipam.Driver.Options.Fill(ipam.Options);
            spec.Ipam.Configs.AddRange((ipam.Config ?? []).Select(c => new Wire.IPAMConfig { Subnet = Masked(c.Subnet), Range = Masked(c.IPRange), Gateway = c.Gateway }));
        }
        if (create.ConfigFrom is { Network.Length: > 0 } from)
            spec.Network = from.Network;
        return spec;
    }

    private static Types.IPAMOptions? ToApi(Wire.IPAMOptions? options) => options is null
        ? null
        : new Types.IPAMOptions
        {
            Driver = options.Driver.ToApi() ?? new Types.Driver(),
            Configs = [.. options.Configs.Select(c => new Types.SwarmIPAMConfig
            {
                Subnet = ShownPrefix(c.Subnet),
                Range = ShownPrefix(c.Range),
                Gateway = ShownAddress(c.Gateway),
            })],
        };

    /// <summary>Older managers have stored values that Docker 29's client cannot decode. They are left out.</summary>
    private static string ShownAddress(string address) => GoAddress.IsAddress(address) ? address : "";

    private static string ShownPrefix(string cidr) => GoAddress.IsPrefix(cidr) ? Masked(cidr) : "";

    /// <summary>Clears the host bits: 10.1.2.3/24 becomes 10.1.2.0/24. Invalid text is returned unchanged, and the manager refuses it.</summary>
    private static string Masked(string cidr)
    {
        if (!GoAddress.IsPrefix(cidr) || cidr.Split('/') is not [var text, var length]
            || !IPAddress.TryParse(text, out var address))
            return cidr;
        var (bytes, bits) = (address.GetAddressBytes(), int.Parse(length, CultureInfo.InvariantCulture));
        for (var i = 0; i < bytes.Length; i++)
            bytes[i] &= (byte)(0xFF << Math.Clamp(((i + 1) * 8) - bits, 0, 8));
        return $"{new IPAddress(bytes)}/{bits}";
    }
}
