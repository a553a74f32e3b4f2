using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Client.Objects;
using Skep.Docker;
using Skep.Operations.Containers;
using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Skep.Stacks.Engine;
using Skep.Stacks.Projects;

namespace Skep.Operations.Projects;

/// <summary>Connects a one-off container to this terminal. Each method returns the command's exit code.</summary>
/// <param name="change">Applies the user's command and options.</param>
internal sealed class OneOffRun(DeployContext context, Types.Service service, Action<Types.ContainerSpec> change)
{
    /// <summary>Waits on a stdin that never ends. When it is stopped, it gives the command time to end too.</summary>
    private const string IdleScript = "trap 'kill -TERM -1; while kill -0 -1; do sleep 0.1; done; exit 0' TERM; read _";

    /// <summary>Its stdin ends with this program's connection, even after kill -9.</summary>
    private const string WatchdogScript = "read _; kill -TERM 1";

    /// <summary>Whether stdin is a file or a pipe, which must not be dropped silently.</summary>
    public static bool HasInput => Console.IsInputRedirected && (OperatingSystem.IsLinux()
        ? new FileInfo("/proc/self/fd/0").LinkTarget != "/dev/null"
        : !IsInputEmpty());

    public required TimeSpan Timeout { get; init; }

    /// <summary>
    /// A task cannot be attached to before it starts, and never sees the end of its stdin. So the task only waits, and the
    /// command is executed in it.
    /// </summary>
    /// <param name="reach">Finds a task's container by the task's ID.</param>
    public async Task<int> AttachedAsync(Func<string, Task<TaskContainer>> reach, bool hasTty, CancellationToken cancellation)
    {
        await using (var oneOff = new OneOffTask(context, Timeout))
        {
            var wanted = new Types.ContainerSpec();
            var task = await oneOff.StartAsync(service.ID, container =>
            {
                change(container);
                wanted = ServiceSpecs.Copy(container);
                (container.Command, container.Args) = (["sh", "-c", IdleScript], null);
                (container.OpenStdin, container.StopSignal) = (true, "SIGTERM");
                // An init process would hide a missing shell behind an exit code. The shell reaps orphans as well.
                container.Init = false;
            }, cancellation);
            if (task.IsRunning())
            {
                using var container = await ReachAsync(reach, task);
                return await ExecuteAsync(container, wanted, hasTty, cancellation);
            }
            if (task.Error() != TaskError.MissingShell)
                throw StartFailure(task);
        }

        if (HasInput)
        {
            throw new CommandException(
                $"the image of {service.Spec.Name} has no sh, so the command cannot read stdin. "
                    + $"Add {RunRequest.NoStdinOption}");
        }
        context.Progress.Report($"skep: the image of {service.Spec.Name} has no sh, so the command gets no stdin and no TTY");
        return await WithoutStdinAsync(cancellation);
    }

    /// <summary>The task runs the command itself, and the managers pass its output on.</summary>
    public async Task<int> WithoutStdinAsync(CancellationToken cancellation)
    {
        await using var oneOff = new OneOffTask(context, Timeout);
        var task = await oneOff.StartAsync(service.ID, change, cancellation);
        if (task.HasFailed() && task.Error() != TaskError.NonZeroExit)
            throw StartFailure(task);

        using var following = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var printing = PrintAsync(task, follows: true, skipped: 0, following.Token);
        try
        {
            task = await oneOff.UntilEndedAsync(cancellation);
        }
        finally
        {
            await following.CancelAsync();
            await ((Task)printing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        // A followed log does not end with its task, so only a second request shows where it ends.
        await PrintAsync(task, follows: false, await printing, cancellation);
        return task.Status.State == TaskState.Complete ? 0 : Math.Max(1, task.Status.ContainerStatus?.ExitCode ?? 1);
    }

    private static async Task<TaskContainer> ReachAsync(Func<string, Task<TaskContainer>> reach, Types.Task task)
    {
        try
        {
            return await reach(task.ID);
        }
        catch (CommandException e)
        {
            throw new CommandException(
                $"{e.Message.TrimEnd('.')}. A command that needs no input runs without ssh: add {RunRequest.NoStdinOption}");
        }
    }

    private static async Task<int> ExecuteAsync(
        TaskContainer container, Types.ContainerSpec wanted, bool hasTty, CancellationToken cancellation)
    {
        using var engine = container.Connect();
        var image = container.IsThroughManager
            ? await engine.Containers.ImageConfigAsync(container.Id, cancellation)
            : await engine.Images.ConfigAsync((await engine.Containers.GetAsync(container.Id, cancellation)).Image, cancellation);
        IEnumerable<string> Words(string name) => (image?[name] as JsonArray ?? []).Select(word => (string)word!);
        var command = OneOff.CommandOf(wanted, Words("Entrypoint"), Words("Cmd"));
        if (command.Count == 0)
            throw new CommandException("neither the service nor its image has a command. Add one after the service name");

        var request = new Types.ExecConfig { AttachStdin = true, Cmd = ["sh", "-c", WatchdogScript] };
        var watchdog = await engine.Containers.CreateExecAsync(container.Id, request, cancellation);
        await using var lifeline = await watchdog.AttachAsync(cancellation);
        return await NodeDocker.RunAsync(container, ["exec", hasTty ? "-it" : "-i", container.Id, .. command], cancellation);
    }

    private CommandException StartFailure(Types.Task task) =>
        new($"cannot start a container of {service.Spec.Name}: "
            + (task.Status.Err is [_, ..] error ? error : $"its task is {task.Status.State.Name()}"));

    /// <param name="skipped">How many lines have been printed already.</param>
    /// <returns>How many have been printed then.</returns>
    private async Task<long> PrintAsync(Types.Task task, bool follows, long skipped, CancellationToken cancellation)
    {
        await using var output = Console.OpenStandardOutput();
        await using var errors = Console.OpenStandardError();
        var count = 0L;
        try
        {
            var request = LogRequest.OfTask(task.ID) with { Follows = follows };
            await foreach (var line in await context.Api.Logs.OpenAsync(request, cancellation))
            {
                if (++count > skipped)
                    await (line.IsError ? errors : output).WriteAsync(line.Text, CancellationToken.None);
            }
        }
        catch (Exception e) when (follows && e is OperationCanceledException or IOException or CommandException)
        {
            // The second request prints the rest.
        }
        return count;
    }

    /// <summary>Without /proc, /dev/null looks like an empty file.</summary>
    private static bool IsInputEmpty()
    {
        using var input = new FileStream(new Microsoft.Win32.SafeHandles.SafeFileHandle(0, ownsHandle: false), FileAccess.Read, bufferSize: 0);
        return input is { CanSeek: true, Length: 0 };
    }
}
