using System.Diagnostics;
using Skep.Client;
using Skep.Hosts.Addons;
using Skep.Stacks;

namespace Skep.Cli.Hosts;

/// <summary>Carries out an <see cref="AddonPlan"/> with the add-ons' own commands.</summary>
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
internal sealed class AddonRun(string? host, TextWriter output)
{
    /// <summary>Tells those commands that the plan has checked the versions.</summary>
    private const string PlannedVariable = "SKEP_ADDON_PLANNED";

    private static readonly string[] s_notInFile = ["--yes", "--json", "--dry-run", "--force"];

    /// <summary>Relative paths in options begin here.</summary>
    public string Folder { get; init; } = ".";

    public bool IsAgreed { get; init; }

    /// <summary>For an add-on's own command, which gives it this skep's image.</summary>
    /// <exception cref="CommandException">The add-on is newer.</exception>
    public static async Task RefuseDowngradeAsync(DockerApi api, Addon addon, CancellationToken cancellation)
    {
        if (Environment.GetEnvironmentVariable(PlannedVariable) is not null)
            return;
        var services = await api.Services.ListAsync(cancellation, Filter.Name("skep-"));
        var running = RunningAddon.In(services.Select(service => (service.Spec.Name, service.Spec.TaskTemplate.ContainerSpec?.Image ?? "")));
        AddonPlan.RefuseDowngrade(running.Where(one => one.Addon == addon && one.Namespace.Length == 0), SystemImage.Version);
    }

    /// <summary>The command line for an add-on of cluster.yaml.</summary>
    /// <exception cref="CommandException">Its command does not take these options.</exception>
    public static List<string> ArgumentsOf(AddonSpec spec)
    {
        var root = SkepCommand.Create();
        List<string> arguments = [.. spec.Addon.Up.Split(' ')];
        var known = root.Parse(arguments).CommandResult.Command.Options.ExceptBy(s_notInFile, option => option.Name).ToList();
        CommandException Wrong(string reason) => new($"addons.{spec.Addon.Key} in cluster.yaml: {reason}");
        foreach (var (name, value) in spec.Options)
        {
            var option = known.Find(option => option.Name == $"--{name}") ?? throw Wrong(
                $"unknown key '{name}'. Valid keys: {string.Join(", ", known.Select(option => option.Name[2..]))}");
            arguments.AddRange((option.ValueType == typeof(bool), bool.TryParse(value, out var isOn)) switch
            {
                (true, true) => [$"{option.Name}={isOn}"],
                (true, false) => throw Wrong($"{name} must be true or false, not '{value}'"),
                (false, true) when option.Arity.MinimumNumberOfValues == 0 => isOn ? [option.Name] : [],
                _ => (string[])[option.Name, value],
            });
        }
        var parsed = root.Parse(arguments);
        return parsed.Errors is [var error, ..] ? throw Wrong(Help.UsageError.Describe(error, parsed.CommandResult.Command)) : arguments;
    }

    /// <exception cref="CommandException">A step has failed. The later ones were not begun.</exception>
    public async Task RunAsync(IEnumerable<AddonStep> steps, CancellationToken cancellation)
    {
        using var api = DockerApi.Connect(host, leavesNamespace: true);
        for (var open = new Queue<AddonStep>(steps); open.TryDequeue(out var step);)
        {
            output.WriteLine($"{char.ToUpperInvariant(step.Text[0])}{step.Text[1..]}:");
            if (await RunAsync(step, cancellation) != 0)
            {
                throw new CommandException($"could not {step.Text.Split(',')[0]}. Remove the cause above, and run the command again")
                {
                    Details = [.. open.Select(later => $"not begun: {later.Text}")],
                };
            }
            if (step.Spec is { Options.Count: > 0 } spec)
                await api.Swarm.UpdateAsync(swarm => (swarm.Labels ??= [])[step.Addon.Label] = spec.Hash, cancellation);
        }
    }

    private async Task<int> RunAsync(AddonStep step, CancellationToken cancellation)
    {
        var arguments = step.Spec is null ? [.. step.Command.Split(' ')] : ArgumentsOf(step.Spec);
        if (IsAgreed && SkepCommand.Create().Parse(arguments).CommandResult.Command.Options.Any(option => option.Name == "--yes"))
            arguments.Add("--yes");
        var start = new ProcessStartInfo(Environment.ProcessPath!, host is null ? arguments : ["--host", host, .. arguments])
        {
            WorkingDirectory = Folder,
            RedirectStandardOutput = true,
            Environment = { [PlannedVariable] = "true", ["SKEP_NAMESPACE"] = step.Namespace },
        };
        using var process = ChildProcess.Start(start);
        try
        {
            while (await process.StandardOutput.ReadLineAsync(cancellation) is { } line)
                output.WriteLine($"  {line}");
            await process.WaitForExitAsync(cancellation);
            return process.ExitCode;
        }
        catch (OperationCanceledException)
        {
            // Ctrl-C has reached it too, and it may be rolling back.
            if (!process.WaitForExit(TimeSpan.FromSeconds(15)))
                process.Kill();
            throw;
        }
    }
}
