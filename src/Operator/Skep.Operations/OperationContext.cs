using Skep.Client;
using Skep.Images;
using Skep.Machines;
using Skep.Operations.Addons;

namespace Skep.Operations;

/// <summary>All that an operation needs of its surroundings. The CLI fills it, and a simulation replaces each part.</summary>
public sealed record OperationContext
{
    /// <summary>Gets plans and progress.</summary>
    public TextWriter Output { get; init; } = TextWriter.Null;

    /// <summary>Gets warnings, also when the output is not shown.</summary>
    public TextWriter Errors { get; init; } = TextWriter.Null;

    /// <summary>Null unless the output is a terminal.</summary>
    public Func<int>? TerminalWidth { get; init; }

    /// <summary>Asks whether to go on with the plan that was just printed, and throws if not.</summary>
    public Action Confirm { get; init; } = () => throw new CommandException("cannot ask for confirmation");

    public Func<ReadOnlyMemory<byte>> AskUnlockKey { get; init; } =
        () => throw new CommandException("the cluster's unlock key is required");

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>The address of the cluster's API; null for docker's own choice.</summary>
    public string? Host { get; init; }

    /// <summary>Empty for the whole cluster; null for what the user's settings say.</summary>
    public string? Namespace { get; init; }

    /// <summary>What the user has chosen.</summary>
    public SshSettings Ssh { get; init; } = new();

    /// <summary>Null leaves the Docker contexts of this machine alone.</summary>
    public DockerContexts? DockerContexts { get; init; }

    /// <summary>Gets the host and the namespace.</summary>
    public Func<string?, string?, DockerApi> OpenApi { get; init; } = (host, space) => DockerApi.Connect(host, space: space);

    public Func<SshSettings, ISsh> OpenSsh { get; init; } = settings => settings.Open();

    public Func<string, MachineTemplate, IMachineDriver> OpenProvider { get; init; } = MachineDrivers.Open;

    /// <summary>Starts, changes or upgrades one add-on.</summary>
    public Func<OperationContext, AddonRequest, CancellationToken, Task> StartAddon { get; init; } = AddonOperations.UpAsync;

    /// <summary>For the parts of an operation whose plan the user has confirmed as a whole.</summary>
    public OperationContext Confirmed() => this with { Confirm = () => { } };

    public DockerApi Connect() => OpenApi(Host, Namespace);

    /// <summary>Ignores the namespace that an admin has chosen.</summary>
    public DockerApi ConnectToCluster() => OpenApi(Host, "");

    public void Report(string line) => Output.WriteLine(line);

    public void Warn(string line) => Errors.WriteLine($"warning: {line}");

    /// <summary>Call it after reporting the plan, and before the first change.</summary>
    /// <param name="asks">False if the plan is harmless.</param>
    /// <returns>False in a dry run.</returns>
    public bool Proceed(bool isDryRun, bool asks = true)
    {
        if (!isDryRun && asks)
            Confirm();
        return !isDryRun;
    }

    internal Stacks.StatusLine NewStatusLine() => new(Report, Clock, TerminalWidth);

    internal StoreService RegistryOf(DockerApi api) => new(api, Host, Report);

    internal string AskUnlockKeyText() => Wire.UnlockKey.Format(AskUnlockKey().Span);
}
