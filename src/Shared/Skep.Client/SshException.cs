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
    private const string ChooseKey = "Name the key with --identity FILE in 'skep up' or 'skep apply', which remember it";
    private const string NoSudoer = "the user is not allowed to use sudo. Use another user, or root@{1}";
    private const string NeedsSudo =
        "the user needs passwordless sudo. Run on the host: echo \"$USER ALL=(ALL) NOPASSWD: ALL\" | sudo tee /etc/sudoers.d/skep";

    /// <summary>Parts of ssh's messages, and what the user should do. Placeholders: 0 the target as the user wrote it, 1 the host alone, 2 the name of its key.</summary>
    private static readonly (string Sign, string Remedy)[] OfSsh =
    [
        ("REMOTE HOST IDENTIFICATION HAS CHANGED",
            "the host key has changed. If the machine was reinstalled, run: ssh-keygen -R '{2}'"),
        ("Host key verification failed",
            "unknown host key. Run 'ssh {0}' once and verify the key, or add --accept-new-hosts"),
        ("Permission denied", "the SSH key was rejected. " + ChooseKey + ", or run: ssh-copy-id {0}"),
        ("Too many authentication failures", "the SSH agent offered too many keys. " + ChooseKey),
        ("Could not resolve hostname",
            "cannot resolve the hostname. Use its IP address, or add it to /etc/hosts or ~/.ssh/config"),
        ("Connection refused", "SSH connection refused. Check that sshd is running and that the port is correct"),
        (TimedOut, "SSH connection timed out. Check that the host is running and that the firewall allows SSH"),
        (NoRoute, "no route to host. Check that the host is running and that the address is correct"),
    ];

    /// <summary>The same for the commands that ssh runs there.</summary>
    private static readonly (string Sign, string Remedy)[] OfHost =
    [
        ("permission denied while trying to connect to the docker",
            "this user has no permission to use the Docker API. Use root@{1}, or run on the host: usermod -aG docker USER"),
        ("a password is required", NeedsSudo),
        ("sudo: not found", "sudo is not installed. Use root@{1}"),
        ("not in the sudoers file", NoSudoer),
        // The words of sudo-rs, which Ubuntu has from 25.10 on.
        ("interactive authentication is required", NeedsSudo),
        ("I'm afraid I can't do that", NoSudoer),
    ];

    public override string Reason { get; } = reason;

    public bool IsUnreachable { get; } = isUnreachable;

    /// <summary>Whether nothing at all came from the host, as when it is switched off.</summary>
    public bool IsSilent { get; private init; }

    /// <summary>Whether the host or a jump host closed the connection before its first word, so that another try may work.</summary>
    internal bool WasDroppedBeforeLogin { get; private init; }

    internal static SshException From(SshTarget target, int exitCode, string errors, string output = "")
    {
        // cloud-init disables root with a forced command that prints this.
        if (output.Split('"') is ["Please login as the user ", var user, ..])
            return new(target, $"this user's login is disabled. Use {target with { User = user }}", isUnreachable: true);
        foreach (var (sign, remedy) in exitCode == SshFailed ? OfSsh : OfHost)
        {
            if (errors.Contains(sign, StringComparison.OrdinalIgnoreCase))
                return new SshException(target, string.Format(System.Globalization.CultureInfo.InvariantCulture, remedy, target, target.Host, target.KnownHost), exitCode == SshFailed) { IsSilent = sign is TimedOut or NoRoute };
        }
        static string? LastLine(string text) =>
            text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .LastOrDefault(line => !line.StartsWith("Warning: Permanently added", StringComparison.Ordinal));
        var hint = LastLine(output) is { } last ? $"after printing: {last}" : "and no error message";
        return new SshException(target, LastLine(errors) ?? $"a remote command exited with code {exitCode} {hint}", exitCode == SshFailed)
        {
            WasDroppedBeforeLogin = exitCode == SshFailed
                && ((string[])["_exchange_identification", "Connection closed by UNKNOWN"]).Any(errors.Contains),
        };
    }
}
