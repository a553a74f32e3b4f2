using System.Collections.Concurrent;
using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Skep.Cli.Projects;
using Skep.Client;
using Skep.Docker;

namespace Skep.Cli.Containers;

/// <summary>skep logs prints what the tasks of a service have printed. The managers collect the logs, so skep needs no connection to the nodes.</summary>
internal static class LogsCommand
{
    /// <summary>Lines that have come and are not printed yet.</summary>
    private const int MostWaiting = 1000;

    private static readonly TimeSpan InterruptLimit = TimeSpan.FromMilliseconds(300);

    public static Command Create(Option<string?> host)
    {
        var task = new Argument<string?>("SERVICE|TASK|PROJECT")
        {
            Description =
                "Service, task (web.2, or its ID; it may have ended), or project (default: the one in this directory)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var more = new Argument<string[]>("SERVICE") { Description = "More services", Arity = ArgumentArity.ZeroOrMore };
        var project = new ProjectOptions(hasShortFile: false);
        var follow = new Option<bool>("--follow", "-f") { Description = "Follow log output" };
        var tail = new Option<uint?>("--tail", "-n")
        {
            Description = "Number of lines to show from the end of each task's log",
            HelpName = "number",
        };
        var since = new Option<string?>("--since")
        {
            Description = "Show logs since a duration ago (10m, 1h30m) or a time (2026-01-31T12:00:00Z)",
            HelpName = "time",
        };
        var timestamps = new Option<bool>("--timestamps", "-t") { Description = "Show timestamps" };
        var command = new Command("logs", """
            Show the logs of a service, task or project. Lines are sorted by time, and prefixed with task and node
            unless you name one task. A replaced task also shows the start of its ID: web.2.k3x9f.

            Examples:
              skep logs                      the project in this directory
              skep logs -f --tail 10 web db
              skep logs --since 10m web.2
              skep logs shop                 all services of the project shop
            """) { task, more, follow, tail, since, timestamps };
        project.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var query = $"stdout=1&stderr=1&follow={(arguments.GetValue(follow) ? 1 : 0)}"
                + (arguments.GetValue(tail) is { } lines ? $"&tail={lines}" : "") + (arguments.GetValue(since) is { } from ? $"&since={UnixTime(from, DateTimeOffset.UtcNow)}" : "");
            try
            {
                using var api = DockerApi.Connect(arguments.GetValue(host));
                string[] names = arguments.GetValue(task) is { } first ? [first, .. arguments.GetValue(more) ?? []] : [];
                var found = await FindAsync(api, new ServiceNames(api, project, arguments), names, cancellation);
                await (found is [var one] ? RunAsync(api, one, query, arguments.GetValue(timestamps), arguments.GetValue(follow), cancellation)
                    : RunProjectAsync(api, found, query, arguments.GetValue(timestamps), arguments.GetValue(follow), cancellation));
            }
            catch (OperationCanceledException) when (arguments.GetValue(follow))
            {
                // Ctrl-C is the normal end.
            }
        });
    }

    private static async Task<IReadOnlyList<TaskChoice>> FindAsync(
        DockerApi api, ServiceNames services, string[] names, CancellationToken cancellation)
    {
        if (names.Length == 0)
            return await TaskChoice.OfProjectAsync(
                api, (await services.SelectAsync([], cancellation)).Services, cancellation);
        var found = new List<TaskChoice>();
        foreach (var name in names)
            found.AddRange(await TaskChoice.FindAllAsync(
                api, await services.ExpandAsync(name, allowsProject: true, cancellation), cancellation));
        if (names.Length > 1 && found.Find(choice => !choice.IsService) is { } task)
            throw new CommandException($"the task {task.Name} cannot be combined with other names");
        return [.. found.DistinctBy(choice => choice.ServiceId)];
    }

    private static async Task RunAsync(DockerApi api, TaskChoice choice, string query, bool showsTimes, bool goesOn, CancellationToken cancellation)
    {
        var path = choice.IsService ? $"services/{choice.ServiceId}" : $"tasks/{choice.Started().Id}";
        // The output of a terminal has no lines that could get the names of tasks.
        var hasTerminal = (await api.Services.GetAsync(choice.ServiceId, cancellation)).Spec.TaskTemplate.ContainerSpec?.TTY == true;
        await using var logs = await api.FollowAsync($"/{path}/logs?{query}&details={(hasTerminal ? 0 : 1)}&timestamps={(hasTerminal && !showsTimes ? 0 : 1)}", cancellation);
        try
        {
            if (hasTerminal)
                await logs.CopyToAsync(Console.OpenStandardOutput(), cancellation);
            else
                await PrintAsync(LogOrder.SortAsync(LogStream.ReadAsync(logs, hasTimes: true, cancellation), goesOn, TimeProvider.System, cancellation), choice.IsService ? new TaskNames(api, choice).OfAsync : null, showsTimes, cancellation);
        }
        catch (IOException)
        {
            // Ctrl-C ends ssh too, perhaps before this program hears of it.
            await Task.Delay(InterruptLimit, cancellation);
            throw new CommandException(
                "the manager closed the log stream early. Run the command again; --since skips what you have seen");
        }
    }

    /// <summary>Prints the logs of several services as one. Those with a terminal have no lines that could get names.</summary>
    private static async Task RunProjectAsync(DockerApi api, IReadOnlyList<TaskChoice> services, string query, bool showsTimes, bool goesOn, CancellationToken cancellation)
    {
        var names = new ConcurrentDictionary<string, TaskNames>();
        var lines = Channel.CreateBounded<LogLine>(MostWaiting);
        _ = ReadAllAsync();
        await PrintAsync(LogOrder.SortAsync(lines.Reader.ReadAllAsync(cancellation), goesOn, TimeProvider.System, cancellation), (line, stop) => names[line.TaskId].OfAsync(line, stop), showsTimes, cancellation);

        async Task ReadAllAsync()
        {
            try
            {
                await Task.WhenAll(services.Select(ReadAsync));
                lines.Writer.Complete();
            }
            catch (Exception e)
            {
                lines.Writer.Complete(e);
            }
        }

        async Task ReadAsync(TaskChoice service)
        {
            if ((await api.Services.GetAsync(service.ServiceId, cancellation)).Spec.TaskTemplate.ContainerSpec?.TTY == true)
            {
                await Console.Error.WriteLineAsync(
                    $"skep: {service.ServiceName} uses a TTY, so its logs are not included. To see them: skep logs "
                    + $"{service.ServiceName}");
                return;
            }
            var own = new TaskNames(api, service);
            await using var log = await api.FollowAsync($"/services/{service.ServiceId}/logs?{query}&details=1&timestamps=1", cancellation);
            await foreach (var line in LogStream.ReadAsync(log, hasTimes: true, cancellation))
            {
                names.TryAdd(line.TaskId, own);
                await lines.Writer.WriteAsync(line, cancellation);
            }
        }
    }

    /// <param name="names">Gives the names to print before the lines; null when all lines are of one task.</param>
    private static async Task PrintAsync(IAsyncEnumerable<LogLine> lines, Func<LogLine, CancellationToken, ValueTask<string>>? names, bool showsTimes, CancellationToken cancellation)
    {
        await using var output = Console.OpenStandardOutput();
        await using var errors = Console.OpenStandardError();
        await foreach (var line in lines)
        {
            var prefix = (showsTimes ? line.Time + " " : "") + (names is null ? "" : $"{await names(line, cancellation)} | ");
            await (line.IsError ? errors : output).WriteAsync((byte[])[.. Encoding.UTF8.GetBytes(prefix), .. line.Text.Span], cancellation);
        }
    }

    /// <summary>The seconds since 1970 for a time, or for a duration before now.</summary>
    /// <exception cref="CommandException">The text is neither a time nor a duration.</exception>
    internal static string UnixTime(string text, DateTimeOffset now)
    {
        if (double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out _))
            return text;
        var time = GoDuration.TryParse(text, out var before, hasDays: true) ? now.AddTicks(-before / 100)
            : DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out var given) ? given
            : throw new CommandException(
                $"invalid time '{text}': use a duration such as 10m or 1h30m, or a time such as 2026-01-31T12:00:00Z");
        return time.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
    }
}
