using System.Globalization;
using Skep.Docker;

namespace Skep.Client;

/// <summary>A host that ssh can reach: a host name, an address or an alias of ssh's configuration, with a user and a port where they are not ssh's own.</summary>
public sealed record SshTarget(string? User, string Host, int? Port)
{
    /// <summary>Reads "db3", "deploy@db3", "deploy@db3:2222", "root@[2001:db8::7]:22", or the same behind "ssh://".</summary>
    /// <exception cref="CommandException">The text is none of these.</exception>
    public static SshTarget Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var rest = text.StartsWith("ssh://", StringComparison.Ordinal) ? text["ssh://".Length..] : text;
        var at = rest.LastIndexOf('@');
        var user = at < 0 ? null : rest[..at];
        var place = rest[(at + 1)..];
        int? port = null;
        // A colon separates the port, except within an IPv6 address without brackets.
        var colon = place.LastIndexOf(':');
        if (colon >= 0 && (place.IndexOf(':', StringComparison.Ordinal) == colon || place[colon - 1] == ']'))
        {
            port = int.TryParse(place[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number is > 0 and <= 65535 ? number : throw Bad(text);
            place = place[..colon];
        }
        if (place.StartsWith('[') && place.EndsWith(']'))
            place = place[1..^1];
        // ssh would take a name with a leading dash for an option.
        return IsName(place) && (user is null || IsName(user)) ? new SshTarget(user, place, port) : throw Bad(text);
    }

    /// <summary>The name under which ssh remembers the host's key.</summary>
    public string KnownHost => Port is null or 22 ? Host : string.Create(CultureInfo.InvariantCulture, $"[{Host}]:{Port}");

    /// <summary>For advice: the command line that runs a simple command on the host as root.</summary>
    /// <param name="command">As the host's shell must get it.</param>
    public string RootCommand(string command) => $"ssh {(Port is null ? "" : "ssh://")}{this} {(User == "root" ? "" : "sudo ")}"
        + (command.Split(' ').All(ShellWord.IsPlain) ? command
            : command.AsSpan().ContainsAny("\"$`\\!") ? ShellWord.Quote(command)
            : $"\"{command}\"");

    public override string ToString()
    {
        var host = Host.Contains(':', StringComparison.Ordinal) && Port is not null ? $"[{Host}]" : Host;
        return string.Create(CultureInfo.InvariantCulture, $"{(User is null ? "" : User + "@")}{host}{(Port is { } port ? $":{port}" : "")}");
    }

    private static bool IsName(string text) => text.Length > 0 && text[0] != '-' && !text.Any(letter => char.IsWhiteSpace(letter) || char.IsControl(letter) || letter is '/' or '\'' or '"' or '[' or ']');

    private static CommandException Bad(string text) => new(
        $"invalid host '{text}': use HOST, USER@HOST or USER@HOST:PORT");
}
