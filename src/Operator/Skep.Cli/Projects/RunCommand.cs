using System.CommandLine;
using System.Runtime.InteropServices;
using Skep.Cli.Containers;
using Skep.Client;
using Skep.Operations.Projects;
using Skep.Stacks.Engine;

namespace Skep.Cli.Projects;

/// <summary>skep run runs a command in a new container of a service.</summary>
internal sealed class RunCommand
{
    public const string Name = "run";

    private const int InterruptedExitCode = 130;

    private readonly Argument<string> _service = new("SERVICE") { Description = "Service whose settings the container gets" };
    private readonly Argument<string[]> _command = new("COMMAND")
    {
        Description = "Replaces the service's command. The entry point still runs",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<string?> _entrypoint = new("--entrypoint")
    {
        Description = "Run this program instead of the entry point",
        HelpName = "program",
    };
    private readonly Option<string?> _user = ExecCommand.User();
    private readonly Option<string?> _workdir = ExecCommand.Workdir();
    private readonly Option<string[]> _variables = ExecCommand.Variables();
    private readonly Option<bool> _noTty = ExecCommand.NoTty();
    private readonly Option<bool> _noStdin = new(RunRequest.NoStdinOption)
    {
        Description = "Run without stdin and TTY, and read the output as logs. This needs no ssh access to the node",
    };
    private readonly Option<int> _timeout = CommonOptions.Seconds(
        "--timeout", "How long to wait for the container to start", (int)DeployOptions.DefaultTimeout.TotalSeconds);
    private readonly ContainerOptions _container = new(hasVerbose: false);

    public static Command Create()
    {
        var run = new RunCommand();
        var command = new Command(Name, """
            Run a one-off command in a new container of a service. The container has the deployed image, environment, secrets,
            networks and data, gets no traffic, and is removed afterwards. skep exits with the command's exit code. Options for
            skep go before the service name.

            Examples:
              skep run web ./manage.py migrate
              skep run web sh
              skep run db psql -h db app < new.sql
            """)
        {
            run._service, run._command, run._entrypoint, run._variables, run._user, run._workdir,
            run._noTty, run._noStdin, run._timeout,
        };
        // Compose users type these from habit, and they say what happens anyway.
        foreach (var names in (string[][])[["--rm"], ["--no-deps"], ["--interactive", "-i"], ["--tty", "-t"]])
            command.Add(new Option<bool>(names[0], names[1..]) { Description = "Has no effect", Hidden = true });
        run._container.AddTo(command);
        command.SetAction((arguments, cancellation) =>
            CommandException.GuardAsync(() => run.RunAsync(arguments, cancellation)));
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        using var interruption = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            interruption.Cancel();
        });
        var request = new RunRequest(
            _container.Project.Of(arguments), arguments.GetRequiredValue(_service), container => Apply(arguments, container),
            TimeSpan.FromSeconds(arguments.GetValue(_timeout)))
        {
            AttachesStdin = !arguments.GetValue(_noStdin),
            HasTty = ExecCommand.IsTerminal && !arguments.GetValue(_noTty),
        };
        try
        {
            var exitCode = await RunOperation.RunAsync(
                ContainerOptions.ContextOf(arguments), request, _container.Finder(arguments), interruption.Token);
            return interruption.IsCancellationRequested ? InterruptedExitCode : exitCode;
        }
        catch (OperationCanceledException)
        {
            return InterruptedExitCode;
        }
    }

    private void Apply(ParseResult arguments, Types.ContainerSpec container)
    {
        if (arguments.GetValue(_entrypoint) is { } entrypoint)
            (container.Command, container.Args) = ([entrypoint], null);
        if (arguments.GetValue(_command) is [_, ..] command)
            container.Args = [.. command];
        container.User = arguments.GetValue(_user) ?? container.User;
        container.Dir = arguments.GetValue(_workdir) ?? container.Dir;
        foreach (var variable in arguments.GetValue(_variables) ?? [])
        {
            var parts = variable.Split('=', 2);
            if ((parts.Length == 2 ? parts[1] : Environment.GetEnvironmentVariable(variable)) is not { } value)
                continue;
            (container.Env ??= []).RemoveAll(other => other.StartsWith($"{parts[0]}=", StringComparison.Ordinal));
            // Engines expand Go templates in a task's variables.
            container.Env.Add($"{parts[0]}={value.Replace("{{", "{{\"{{\"}}", StringComparison.Ordinal)}");
        }
    }
}
