using System.CommandLine;

namespace Skep.Cli;

/// <summary>How ssh reaches hosts: the same options for all commands that use it.</summary>
/// <param name="identityAliases">Short names of --identity, where they mean nothing else.</param>
internal sealed class SshOptions(params string[] identityAliases)
{
    private readonly Option<string?> _identity = new("--identity", identityAliases)
    {
        Description = "Private key for ssh (default: as configured for ssh)",
        HelpName = "file",
    };
    private readonly Option<bool> _acceptNewHosts = new("--accept-new-hosts")
    {
        Description = "Accept unknown ssh host keys",
    };

    public void AddTo(Command command)
    {
        command.Add(_identity);
        command.Add(_acceptNewHosts);
    }

    public IEnumerable<Option> All => [_identity, _acceptNewHosts];
}
