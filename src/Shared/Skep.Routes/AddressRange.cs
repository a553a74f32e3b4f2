using System.Diagnostics.CodeAnalysis;
using System.Net;

namespace Skep.Routes;

/// <summary>Addresses such as 10.0.0.0/8 or 10.1.2.3.</summary>
public static class AddressRange
{
    /// <exception cref="FormatException">It is none.</exception>
    public static IPNetwork Parse(string text) =>
        TryParse(text, out var one) ? new IPNetwork(one, one.GetAddressBytes().Length * 8)
        : text.Split('/') is [var from, var length] && TryParse(from, out var address) && int.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out var bits) && bits <= address.GetAddressBytes().Length * 8 ? new IPNetwork(First(address, bits), bits)
        : throw new FormatException($"invalid IP address or range '{text}': use a value such as 10.1.2.3 or 10.0.0.0/8");

    public static bool Contain(IReadOnlyList<IPNetwork> ranges, IPAddress address)
    {
        var plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return ranges.Any(range => range.Contains(plain));
    }

    /// <summary>.NET would read 10.82 as 10.0.0.82.</summary>
    private static bool TryParse(string text, [NotNullWhen(true)] out IPAddress? address) =>
        IPAddress.TryParse(text, out address) && (text.Contains(':', StringComparison.Ordinal) || text.Split('.').Length == 4);

    /// <summary>People write 10.1.2.3/8 too.</summary>
    private static IPAddress First(IPAddress address, int bits)
    {
        var bytes = address.GetAddressBytes();
        for (var i = 0; i < bytes.Length; i++)
            bytes[i] &= (byte)(0xFF00 >> Math.Clamp(bits - (i * 8), 0, 8));
        return new IPAddress(bytes);
    }
}
