namespace Skep.Client;

/// <summary>A command on another host failed, or the host could not be reached.</summary>
/// <param name="target">The host.</param>
/// <param name="reason">Why, and what to do where that is known.</param>
/// <param name="isUnreachable">Whether ssh itself failed, so that no command ran.</param>
public sealed class SshException(SshTarget target, string reason, bool isUnreachable) : CommandException($"{target}: {reason}")
{
    /// <summary>ssh ends with this code when it could not run the command.</summary>
    private const int SshFailed = 255;

    private const string TimedOut = "timed out";
    private const string NoRoute = "No route to host";

    /// <summary>Parts of ssh's messages, and what the user should do. Placeholders: 0 the target as the user wrote it, 1 the host alone, 2 the name of its key.</summary>
    private static readonly (string Sign, string Remedy)[] OfSsh =
    [
        ("REMOTE HOST IDENTIFICATION HAS CHANGED", "its host key is not the known one. If the machine was made anew, type: ssh-keygen -R '{2}'"),
        ("Host key verification failed", "its host key is not known on this machine yet. Type 'ssh {0}' once and compare the key, or add --accept-new-hosts"),
        ("Permission denied", "it refused the key. Name another one with --identity FILE, or type: ssh-copy-id {0}"),
        ("Too many authentication failures", "the ssh agent offered too many keys. Name the right one with --identity FILE"),
        ("Could not resolve hostname", "its name is unknown here. Give its address, or add it to /etc/hosts or ~/.ssh/config"),
        ("Connection refused", "nothing listens on its ssh port. Is sshd running, and is this the port?"),
        (TimedOut, "it does not answer. Is it switched on, and does a firewall let ssh through?"),
        (NoRoute, "there is no way to it. Is it switched on, and is this the address?"),
    ];

    /// <summary>The same for the commands that ssh runs there.</summary>
    private static readonly (string Sign, string Remedy)[] OfHost =
    [
        ("permission denied while trying to connect to the docker", "this user may not use the Docker API there. Use root@{1}, or type there: usermod -aG docker USER"),
        ("a password is required", "the user needs sudo without a password. Type there: echo \"$USER ALL=(ALL) NOPASSWD: ALL\" | sudo tee /etc/sudoers.d/skep"),
        ("sudo: not found", "there is no sudo. Use root@{1}"),
        ("not in the sudoers file", "the user may not use sudo. Use another user, or root@{1}"),
    ];

    public override string Reason { get; } = reason;

    public bool IsUnreachable { get; } = isUnreachable;

    /// <summary>Whether nothing at all came from the host, as when it is switched off.</summary>
    public bool IsSilent { get; private init; }

    internal static SshException From(SshTarget target, int exitCode, string errors)
    {
        foreach (var (sign, remedy) in exitCode == SshFailed ? OfSsh : OfHost)
        {
            if (errors.Contains(sign, StringComparison.OrdinalIgnoreCase))
                return new SshException(target, string.Format(System.Globalization.CultureInfo.InvariantCulture, remedy, target, target.Host, target.KnownHost), exitCode == SshFailed) { IsSilent = sign is TimedOut or NoRoute };
        }
        var lines = errors.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return new SshException(target, lines.Length > 0 ? lines[^1] : $"a command ended with exit code {exitCode} and said nothing", exitCode == SshFailed);
    }
}
