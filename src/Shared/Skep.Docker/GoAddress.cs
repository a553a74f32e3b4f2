using System.Globalization;

namespace Skep.Docker;

/// <summary>
/// IP addresses as Go's netip reads them. Docker 29's client fails on a whole list that has any other text in an address
/// field. .NET accepts more, such as 10.1, 010.0.0.1 and [::1]:53.
/// </summary>
public static class GoAddress
{
    /// <summary>An IPv6 address may have a zone, as in fe80::1%eth0.</summary>
    public static bool IsAddress(string text) => text.Split('%', 2) switch
    {
        [var address] => IsV4(address) || IsV6(address),
        [var address, { Length: > 0 }] => IsV6(address),
        _ => false,
    };

    /// <summary>An address with a length, such as 10.0.1.0/24. It may have host bits.</summary>
    public static bool IsPrefix(string text) =>
        text.Split('/') is [var address, var bits]
        && (IsV4(address) ? IsNumber(bits, max: 32) : IsV6(address) && IsNumber(bits, max: 128));

    private static bool IsV4(string text) =>
        text.Split('.') is { Length: 4 } parts && parts.All(part => IsNumber(part, max: 255));

    private static bool IsV6(string text)
    {
        // An IPv4 address may stand for the last two groups.
        var last = text.LastIndexOf(':') + 1;
        var halves = (IsV4(text[last..]) ? $"{text[..last]}0:0" : text).Split("::");
        var groups = halves.Where(half => half.Length > 0).SelectMany(half => half.Split(':')).ToList();
        return (halves.Length, groups.Count) is (1, 8) or (2, < 8)
            && groups.TrueForAll(group => group.Length is >= 1 and <= 4 && group.All(char.IsAsciiHexDigit));
    }

    /// <summary>Decimal, without a sign or leading zeros.</summary>
    private static bool IsNumber(string text, int max) =>
        text is not ['0', _, ..] && text.All(char.IsAsciiDigit)
        && int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number <= max;
}
