using System.CommandLine;
using Skep.Client;
using Skep.Hosts;

namespace Skep.Cli.Hosts;

/// <summary>skep upgrade replaces skepd or the engines, one host after the other, while services run on.</summary>
internal static class UpgradeCommand
{
    public static Command Create() => new("upgrade", """
        Upgrade skepd or Docker Engine, host by host. Services keep running, and the version is recorded in
        cluster.yaml. If it is interrupted, 'skep apply' continues.

        Examples:
          skep upgrade managers                    to the version of the packages on this machine
          skep upgrade engines --to 26.1           the newest 26.1 that the hosts' package sources have
        """) { Managers(), Engines() };

    private static Command Managers()
    {
        var between = new Option<string?>("--between")
        {
            Description =
                "Local command to run while each manager is demoted and stopped, for example to resize its machine. "
                + "$SKEP_HOST names the host",
            HelpName = "command",
        };
        var command = new Command("managers", """
            Upgrade skepd on one manager at a time, the leader last. Each step waits until the other managers are
            healthy. Containers keep running.

            Example:
              skep upgrade managers --packages ./skep-0.2.0
            """) { between };
        return Runnable(command, async (arguments, options, cancellation) =>
        {
            var version = PackageFolder.Find(arguments.GetValue(options.Packages))?.Version ?? throw new CommandException(
                "no skepd packages found on this machine. Specify their directory with --packages");
            return ("skep", version, spec => spec with { SkepVersion = version, Between = arguments.GetValue(between) });
        });
    }

    private static Command Engines()
    {
        var to = new Option<string>("--to") { Description = "Version or version prefix, such as 26.1", Required = true, HelpName = "version" };
        var command = new Command("engines", """
            Upgrade Docker Engine on all hosts. Each node is drained, upgraded and reactivated. At most one manager
            and a tenth of the workers are unavailable at once.

            Example:
              skep upgrade engines --to 26.1
            """) { to };
        return Runnable(command, (arguments, _, _) =>
        {
            var version = arguments.GetValue(to)!;
            return Task.FromResult<(string, string, Func<ClusterSpec, ClusterSpec>)>(("engine", version, spec => spec with { EngineVersion = version }));
        });
    }

    /// <param name="wanted">The key in cluster.yaml, its new value, and what the run is to do.</param>
    private static Command Runnable(Command command, Func<ParseResult, HostOptions, CancellationToken, Task<(string Key, string Version, Func<ClusterSpec, ClusterSpec> HostChange)>> wanted)
    {
        var options = new HostOptions();
        options.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var file = options.ExistingFile(arguments);
            var text = ClusterFile.Read(file);
            var (key, version, change) = await wanted(arguments, options, cancellation);
            string Edited(string present) => ClusterFile.Set(present, key, $"\"{version}\"");
            var spec = change(ClusterFile.Parse(Edited(text), file, Environment.GetEnvironmentVariable));
            await new HostRun(arguments, options, spec, file)
            {
                Edit = (present, _) => Edited(present!),
                // The file has the version as soon as all hosts can have it.
                Retry = _ => ClusterFile.Open(file) is var now && version == (key == "engine" ? now.EngineVersion : now.SkepVersion) ? "skep apply" : $"skep upgrade {command.Name}{(key == "engine" ? $" --to {version}" : "")}",
            }.MakeAsync(all => all.Hosts, cancellation);
        });
    }
}
