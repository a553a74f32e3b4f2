using System.CommandLine;
using System.Globalization;
using Skep.Cli.Projects;
using Skep.Client;
using Skep.Docker;
using Skep.Operations.Containers;

namespace Skep.Cli.Containers;

/// <summary>skep logs prints what the tasks of a service have printed. The managers collect the logs, so skep needs no connection to the nodes.</summary>
internal static class LogsCommand
{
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
        var all = new Option<bool>("--all", "-a") { Description = "Show old tasks too, and full names (default without a terminal)" };
        var command = new Command("logs", """
            Show the logs of a service, task or project. Lines are sorted by time, and prefixed with task and node
            unless you name one task. A replaced task also shows the start of its ID: web.2.k3x9f.
            On a terminal, tasks that the last deployment has replaced are left out, unless you give --since or --all.

            Examples:
              skep logs                      the project in this directory
              skep logs -f --tail 10 web db
              skep logs --since 10m web.2
              skep logs shop                 all services of the project shop
            """) { task, more, follow, tail, since, timestamps, all };
        project.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var start = arguments.GetValue(since) is { } from ? UnixTime(from, DateTimeOffset.UtcNow) : null;
            var query = new LogQuery(arguments.GetValue(follow), arguments.GetValue(tail), start, arguments.GetValue(timestamps))
            {
                IsBrief = !arguments.GetValue(all) && !Console.IsOutputRedirected,
            };
            try
            {
                using var api = DockerApi.Connect(arguments.GetValue(host));
                string[] names = arguments.GetValue(task) is { } first ? [first, .. arguments.GetValue(more) ?? []] : [];
                var logs = new TaskLogs(arguments.Context(), api, query,
                    LogOutput.Stdout(query.Follows), new(Console.OpenStandardError()));
                await logs.RunAsync(project.Of(arguments), names, cancellation);
            }
            catch (OperationCanceledException) when (arguments.GetValue(follow))
            {
                // Ctrl-C is the normal end, and so is a reader that has read enough.
            }
        });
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
