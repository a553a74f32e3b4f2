using System.CommandLine;
using Skep.Cli.Projects;
using Skep.Operations;
using Skep.Operations.Containers;

namespace Skep.Cli.Containers;

/// <summary>The options of skep exec, skep cp and skep port-forward. They say how the task's node is reached.</summary>
internal sealed class ContainerOptions(bool hasVerbose = true)
{
    private readonly Option<string?> _node = new("--ssh")
    {
        Description = "ssh destination of the task's node (default: its skep.host label, or its address)",
        HelpName = "user@host",
    };
    private readonly SshOptions _ssh = new();
    private readonly Option<bool> _verbose = new("--verbose", "-v") { Description = "Print the selected task and its node" };

    public ProjectOptions Project { get; } = new();

    public static Argument<string> Task() => new("SERVICE|TASK")
    {
        Description = "Service, or task (web.2, or its ID). For a service, a task on this node is preferred, then the newest",
    };

    public void AddTo(Command command)
    {
        command.Add(_node);
        _ssh.AddTo(command);
        Project.AddTo(command);
        if (hasVerbose)
            command.Add(_verbose);
    }

    /// <summary>It writes to stderr without Console.Error, which would change the terminal's settings while a container uses it.</summary>
    public static OperationContext ContextOf(ParseResult arguments)
    {
        var errors = new StreamWriter(Console.OpenStandardError()) { AutoFlush = true };
        return arguments.Connection() with { Output = errors, Errors = errors };
    }

    public ContainerFinder Finder(ParseResult arguments) =>
        new(ContextOf(arguments), Project.Of(arguments), arguments.GetValue(_node));

    public async Task<TaskContainer> FindAsync(
        ParseResult arguments, string name, CancellationToken cancellation, bool needsHost = false) =>
        Announce(arguments, await Finder(arguments).FindAsync(name, needsHost, onlyExecs: false, cancellation), isInteractive: false);

    /// <param name="isInteractive">True when somebody will type into the container, and so should know which of several tasks it is.</param>
    public TaskContainer Announce(ParseResult arguments, (TaskContainer, int) choice, bool isInteractive)
    {
        var (container, running) = choice;
        if ((hasVerbose && arguments.GetValue(_verbose)) || (isInteractive && running > 1))
            ContextOf(arguments).Report($"skep: using {container.Title}{(running > 1 ? $", one of {running} running tasks" : "")}");
        return container;
    }
}
