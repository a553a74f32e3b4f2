using System.CommandLine;
using System.Text;
using Skep.Cli.Projects;
using Skep.Client;

namespace Skep.Cli.Containers;

/// <summary>The options of skep exec, skep cp and skep port-forward. They say how the task's node is reached.</summary>
/// <param name="host">The cluster's API.</param>
internal sealed class ContainerOptions(Option<string?> host, bool hasVerbose = true)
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

    public Ssh Connect(ParseResult arguments) => _ssh.Connect(arguments);

    /// <summary>The full name for a service of the project, or for one of its tasks. Other names stay as they are.</summary>
    public async Task<string> ExpandAsync(ParseResult arguments, string name, CancellationToken cancellation)
    {
        using var ssh = _ssh.Connect(arguments);
        using var api = DockerApi.Connect(arguments.GetValue(host), ssh);
        return await new ServiceNames(api, Project, arguments).ExpandAsync(name, allowsProject: false, cancellation);
    }

    /// <param name="name">A service or a task.</param>
    /// <param name="isInteractive">True when somebody will type into the container, and so should know which of several tasks it is.</param>
    /// <param name="needsHost">True if the engine's API is not enough.</param>
    /// <param name="onlyExecs">True if docker exec is enough.</param>
    /// <exception cref="CommandException">No such task runs, or its node cannot be reached.</exception>
    public async Task<TaskContainer> FindAsync(
        ParseResult arguments, string name, bool isInteractive, CancellationToken cancellation, bool needsHost = false, bool onlyExecs = false)
    {
        var ssh = _ssh.Connect(arguments);
        try
        {
            using var api = DockerApi.Connect(arguments.GetValue(host), ssh);
            var choice = await TaskChoice.FindAsync(api, name, cancellation);
            var given = arguments.GetValue(_node);
            var container = needsHost || given is not null
                ? null
                : await TaskContainer.OnManagerAsync(ssh, api, choice, arguments.GetValue(host), onlyExecs, cancellation);
            container ??= await TaskContainer.FindAsync(ssh, api, choice, arguments.GetValue(host), given, cancellation);
            var running = choice.Tasks.Count(other => other.IsRunning);
            if ((hasVerbose && arguments.GetValue(_verbose)) || (isInteractive && running > 1))
                Tell($"skep: using {container.Title}{(running > 1 ? $", one of {running} running tasks" : "")}");
            return container;
        }
        catch
        {
            ssh.Dispose();
            throw;
        }
    }

    /// <summary>The ids of all tasks that run.</summary>
    /// <param name="name">A service or a task.</param>
    /// <exception cref="CommandException">None runs. The message says why.</exception>
    public async Task<IReadOnlyList<string>> RunningAsync(ParseResult arguments, string name, CancellationToken cancellation)
    {
        using var ssh = _ssh.Connect(arguments);
        using var api = DockerApi.Connect(arguments.GetValue(host), ssh);
        var choice = await TaskChoice.FindAsync(api, name, cancellation);
        choice.Running();
        return [.. choice.Tasks.Where(task => task.IsRunning).Select(task => task.Id)];
    }

    /// <summary>Writes to standard error without Console.Error, which would change the settings of the terminal while the container uses it.</summary>
    public static void Tell(string line)
    {
        using var errors = Console.OpenStandardError();
        errors.Write(Encoding.UTF8.GetBytes(line + "\n"));
    }
}
