using System.CommandLine;
using Skep.Client;
using Skep.Operations.Clusters;
using Skep.Operations.Provisioning;

namespace Skep.Cli.Hosts;

/// <summary>The options of all commands that work on hosts by ssh.</summary>
internal sealed class HostOptions
{
    private string? _remembered;

    public Option<string> File { get; } = new("--file", "-f")
    {
        Description = "Cluster file",
        DefaultValueFactory = _ => ClusterHome.Here.DefaultFile,
    };

    public SshOptions Ssh { get; } = new("-i");

    public Option<string?> Packages { get; } = new("--packages")
    {
        Description = "Unpacked release archive, or the output of ./package. The Docker context remembers it (default: the packages that came with skep)",
        HelpName = "dir",
    };

    public Option<bool> Json { get; } = CommonOptions.Json();

    public Option<bool> Yes { get; } = CommonOptions.Yes();

    public Option<bool> DryRun { get; } = CommonOptions.DryRun();

    public DataOption Data { get; } = new();

    /// <summary>The file of an existing cluster: the given one, this folder's, or the one that the docker context remembers.</summary>
    public string ExistingFile(ParseResult arguments)
    {
        var file = arguments.GetValue(File)!;
        if (arguments.GetResult(File) is { Implicit: false } || System.IO.File.Exists(file))
            return file;
        return _remembered ??= RememberedFile.Find(Console.Error) ?? file;
    }

    /// <summary>The hosts of cluster.yaml may be another cluster than the one that -H names.</summary>
    public static void RefuseHost(ParseResult arguments, Option<string?> host)
    {
        if (arguments.IsGiven(host))
            throw new CommandException("this command works on the hosts of cluster.yaml, so it takes no -H. Name the file with -f");
    }

    public void AddTo(Command command)
    {
        command.Add(File);
        Ssh.AddTo(command);
        command.Add(Packages);
        command.Add(Data.Option);
        command.Add(Json);
        command.Add(Yes);
        command.Add(DryRun);
    }

    /// <param name="file">Null for that of an existing cluster.</param>
    public HostRequest RequestOf(ParseResult arguments, string? file = null) => new(file ?? ExistingFile(arguments))
    {
        Packages = arguments.GetValue(Packages),
        AbandonedVolumes = Data.Of(arguments),
        IsDryRun = arguments.IsDryRun(),
        IsUnattended = Console.IsInputRedirected && !arguments.IsConfirmed(),
        RetryOptions = Given(arguments),
    };

    private string Given(ParseResult arguments) =>
        string.Concat(((Option[])[File, .. Ssh.All, Packages]).Select(arguments.GetResult).Where(option => option is { Implicit: false })
            .Select(option => $" {string.Join(' ', option!.Tokens.Select(token => token.Value).Prepend(option.Option.Name))}"));
}
