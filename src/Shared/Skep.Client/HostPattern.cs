using System.Globalization;

namespace Skep.Client;

/// <summary>Names many hosts in one word: <c>root@node[1:40]</c> is node1 to node40, and <c>node[01:40]</c> is node01 to node40.</summary>
public static class HostPattern
{
    private const int MostHosts = 20_000;

    /// <exception cref="CommandException">The word is neither a host nor a pattern.</exception>
    public static IEnumerable<SshTarget> Expand(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var open = text.IndexOf('[', StringComparison.Ordinal);
        var close = text.IndexOf(']', StringComparison.Ordinal);
        // An IPv6 address may also be in brackets. It has more than one colon.
        if (open < 0 || close < open || text[open..close].Count(letter => letter == ':') != 1)
            return [SshTarget.Parse(text)];
        var ends = text[(open + 1)..close].Split(':');
        if (!int.TryParse(ends[0], NumberStyles.None, CultureInfo.InvariantCulture, out var first) || !int.TryParse(ends[1], NumberStyles.None, CultureInfo.InvariantCulture, out var last) || last < first || last - first >= MostHosts)
            throw new CommandException(
                $"invalid host pattern '{text}': [FROM:TO] needs two numbers, the smaller one first, for example "
                + $"node[1:40]");
        var digits = ends[0].StartsWith('0') ? ends[0].Length : 1;
        return Enumerable.Range(first, last - first + 1)
            .SelectMany(number => Expand($"{text[..open]}{number.ToString(CultureInfo.InvariantCulture).PadLeft(digits, '0')}{text[(close + 1)..]}"));
    }
}
