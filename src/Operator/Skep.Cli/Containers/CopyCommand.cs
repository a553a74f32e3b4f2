using System.CommandLine;
using Skep.Client;
using Skep.Operations.Containers;

namespace Skep.Cli.Containers;

/// <summary>skep cp copies files between this machine and a container of a service, whatever node it is on.</summary>
internal static class CopyCommand
{
    public static Command Create()
    {
        var archive = new Option<bool>("--archive", "-a") { Description = "Keep file owners" };
        var follow = new Option<bool>("--follow-link", "-L") { Description = "Follow symbolic links in SOURCE" };
        var source = new Argument<string>("SOURCE")
        {
            Description = "Local path, SERVICE:PATH or TASK:PATH; - reads a tar archive from stdin",
        };
        var destination = new Argument<string>("DESTINATION")
        {
            Description = "Local path, SERVICE:PATH or TASK:PATH; - writes a tar archive to stdout",
        };
        var container = new ContainerOptions();
        var command = new Command("cp", """
            Copy files to or from a service's container, on any node.

            Examples:
              skep service cp web:/var/log/app.log .         from the newest task of web
              skep service cp new.conf web.2:/etc/app/       to the task in slot 2
            """) { archive, follow, source, destination };
        container.AddTo(command);
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            var (from, to) = (Split(arguments.GetValue(source)!), Split(arguments.GetValue(destination)!));
            if (from.Task is null == to.Task is null)
                throw new CommandException(
                    "exactly one of SOURCE and DESTINATION must be in a container, such as web:/etc/hosts");
            var name = await container.Finder(arguments).ExpandAsync(from.Task ?? to.Task!, cancellation);
            using var found = await container.FindAsync(arguments, name, cancellation);
            string Place((string? Task, string Path) side) => side.Task is null ? side.Path : $"{found.Id}:{side.Path}";
            return await NodeDocker.RunAsync(found, ["cp", .. arguments.GetValue(archive) ? ["--archive"] : Array.Empty<string>(), .. arguments.GetValue(follow) ? ["--follow-link"] : Array.Empty<string>(), "--", Place(from), Place(to)], cancellation);
        }));
        return command;
    }

    /// <summary>Splits TASK:PATH as docker cp does. A path that begins with / or . is on this machine, even if it has a colon.</summary>
    internal static (string? Task, string Path) Split(string place)
    {
        var colon = place.IndexOf(':', StringComparison.Ordinal);
        return colon <= 0 || place[0] is '/' or '.' ? (null, place) : (place[..colon], place[(colon + 1)..]);
    }
}
