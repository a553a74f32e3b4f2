using System.CommandLine;
using System.CommandLine.Parsing;
using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Addons;
using Skep.Stacks;

namespace Skep.Cli.Hosts;

/// <summary>skep upgrade replaces skepd, the add-ons or the engines, one host after the other, while services run on.</summary>
internal static class UpgradeCommand
{
    public static Command Create(Option<string?> host)
    {
        var (options, downgrade) = (new HostOptions(), Downgrade());
        var command = new Command("upgrade", """
            Upgrade all of Skep to the version of this program. That is skepd on the managers, the system image, and the
            add-ons that run. No application task restarts. If it is interrupted, run it again.

            Examples:
              skep upgrade --dry-run                   what would be upgraded
              skep upgrade
              skep upgrade engines --to 26.1           the newest 26.1 that the hosts' package sources have
            """) { downgrade, Managers(), Addons(host), Engines() };
        options.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            HostOptions.RefuseHost(arguments, host);
            if (options.ExistingFile(arguments) is var named && !File.Exists(named))
                throw new CommandException($"{named} not found. Name it with -f. Without one, run the new install script on each manager, and then: skep upgrade addons");
            if (PackageVersion(arguments, options) is var version && version != SystemImage.Version)
                throw new CommandException($"the packages are of version {version}, and this skep is {SystemImage.Version}. Run the skep of that release");
            var (file, spec, edit) = Open(arguments, options, "skep", version);
            var (tag, allowsDowngrade) = (TagOf(arguments.GetValue(options.Packages)), arguments.GetValue(downgrade));
            IReadOnlyList<AddonStep> Plan(AddonFacts facts) => AddonPlan.Upgrade(spec.Addons, facts, version, tag, allowsDowngrade);
            if (!arguments.GetValue(options.DryRun))
                await AgreeAsync(arguments, options, spec, file, Plan, cancellation);
            await new HostRun(arguments, options, spec, file)
            {
                Edit = (present, _) => edit(present!),
                Retry = _ => "skep upgrade",
                PlanAddons = Plan,
                RefusesDowngrade = !allowsDowngrade,
            }.MakeAsync(all => all.Hosts, cancellation);
        });
    }

    /// <summary>That of the system image; null if this machine has none.</summary>
    public static string? TagOf(string? packages) => SystemImage.Find(packages).Archives is [var archive, ..] ? archive.Tag : null;

    private static Option<bool> Downgrade() => new(AddonPlan.DowngradeOption) { Description = "Also replace what is newer than this skep" };

    private static async Task AgreeAsync(ParseResult arguments, HostOptions options, ClusterSpec spec, string file,
        Func<AddonFacts, IReadOnlyList<AddonStep>> plan, CancellationToken cancellation)
    {
        using var machines = spec is { Groups.Count: > 0, MachineTag: not null } ? await GroupMachines.FindAsync(spec, file, cancellation) : null;
        using var ssh = options.Ssh.Connect(arguments, machines?.Identity, acceptsNewHosts: machines is not null);
        using var link = await ManagerLink.AnyAsync(spec with { Hosts = [.. spec.Hosts, .. machines?.Hosts ?? []] }, ssh, cancellation);
        var lines = plan(await AddonFacts.ReadAsync(link.Api, cancellation)).Select(step => step.Text).ToList();
        if (!spec.HasStockManagers && await link.Api.FindSkepdAsync(cancellation) is { Version: var present } && Versions.IsOlder(present, than: SystemImage.Version))
            lines.Insert(0, $"upgrade skepd from {present} to {SystemImage.Version}, one manager at a time");
        if (lines.Count == 0)
            return;
        CommonOptions.TextOutput(arguments.GetValue(options.Json)).WriteLine($"In the cluster {spec.Name}, this will:\n  {string.Join("\n  ", lines)}");
        options.Confirm(arguments);
    }

    private static Command Managers()
    {
        var options = new HostOptions();
        var between = new Option<string?>("--between")
        {
            Description =
                "Local command to run while each manager is demoted and stopped, for example to resize its machine. "
                + "$SKEP_HOST names the host",
            HelpName = "command",
        };
        var command = new Command("managers", """
            Upgrade only skepd, on one manager at a time and the leader last. Each step waits until the other managers
            are healthy. Containers keep running.

            Example:
              skep upgrade managers --packages ./skep-0.2.0
            """) { between };
        options.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var version = PackageVersion(arguments, options);
            var (file, spec, edit) = Open(arguments, options, "skep", version);
            var run = new HostRun(arguments, options, spec with { Between = arguments.GetValue(between) }, file)
            {
                Edit = (present, _) => edit(present!),
                // The file has the version as soon as all hosts can have it.
                Retry = _ => ClusterFile.Open(file).SkepVersion == version ? "skep apply" : "skep upgrade managers",
                PlanAddons = facts => NoteOlder(facts, version),
            };
            await run.MakeAsync(all => all.Hosts, cancellation);
            if (arguments.IsGiven(between) && !run.HasChangedManagers && !arguments.GetValue(options.DryRun))
                throw new CommandException($"the --between command was not run, because all managers have skepd {version} already. To resize one: skep machine resize");
        });
    }

    private static AddonStep[] NoteOlder(AddonFacts facts, string version)
    {
        var older = facts.Running.Where(addon => Versions.IsOlder(addon.Version ?? version, than: version)).Select(addon => addon.Title).Distinct();
        if (string.Join(", ", older) is { Length: > 0 } names)
            Console.Error.WriteLine($"note: these add-ons stay older than {version}: {names}. To upgrade them: skep upgrade addons");
        return [];
    }

    private static Command Addons(Option<string?> host)
    {
        var (confirmation, json, downgrade) = (new Confirmation(), CommonOptions.Json(), Downgrade());
        return new Command("addons", """
            Upgrade only the add-ons that run. They are the registry, the reverse proxy, the backup scheduler and the
            monitoring agents, and keep their options. This needs no cluster.yaml and no ssh.
            """) { downgrade, confirmation.DryRun, confirmation.Yes, json }.Does(async (arguments, cancellation) =>
        {
            RefuseEarlyOptions(arguments);
            var output = CommonOptions.TextOutput(arguments.GetValue(json));
            using var api = DockerApi.Connect(arguments.GetValue(host), leavesNamespace: true);
            var facts = await AddonFacts.ReadAsync(api, cancellation);
            var steps = AddonPlan.Upgrade([], facts, SystemImage.Version, TagOf(packages: null), arguments.GetValue(downgrade));
            output.WriteLine(steps.Count == 0 ? "All add-ons are up to date." : $"This will:\n  {string.Join("\n  ", steps.Select(step => step.Text))}");
            if (confirmation.Proceed(arguments, asks: steps.Count > 0))
                await new AddonRun(arguments.GetValue(host), output).RunAsync(steps, cancellation);
            if (arguments.GetValue(json))
                Console.WriteLine(ChangeList.ToJson(steps.Select(step => step.Text)));
        });
    }

    private static Command Engines()
    {
        var options = new HostOptions();
        var to = new Option<string>("--to") { Description = "Version or version prefix, such as 26.1", Required = true, HelpName = "version" };
        var command = new Command("engines", """
            Upgrade Docker Engine on all hosts. Each node is drained, upgraded and reactivated. At most one manager
            and a tenth of the workers are unavailable at once. If it is interrupted, 'skep apply' continues.

            Example:
              skep upgrade engines --to 26.1
            """) { to };
        options.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var version = arguments.GetValue(to)!;
            var (file, spec, edit) = Open(arguments, options, "engine", version);
            await new HostRun(arguments, options, spec, file)
            {
                Edit = (present, _) => edit(present!),
                Retry = _ => ClusterFile.Open(file).EngineVersion == version ? "skep apply" : $"skep upgrade engines --to {version}",
            }.MakeAsync(all => all.Hosts, cancellation);
        });
    }

    /// <summary>The parser gives options before a subcommand to skep upgrade itself, where a --dry-run would be lost.</summary>
    internal static void RefuseEarlyOptions(ParseResult arguments)
    {
        if (arguments.CommandResult.Parent is CommandResult { Command.Name: "upgrade" } parent
            && parent.Children.OfType<OptionResult>().FirstOrDefault(option => option is { Implicit: false, Option.Recursive: false }) is { } early)
            throw new CommandException($"put {early.Option.Name} after '{arguments.CommandResult.Command.Name}'");
    }

    private static string PackageVersion(ParseResult arguments, HostOptions options) =>
        PackageFolder.Find(arguments.GetValue(options.Packages))?.Version
        ?? throw new CommandException("no skepd packages found on this machine. Specify their directory with --packages");

    /// <summary>Reads cluster.yaml as if it had the new version under this key.</summary>
    private static (string File, ClusterSpec Spec, Func<string, string> Edit) Open(
        ParseResult arguments, HostOptions options, string key, string version)
    {
        RefuseEarlyOptions(arguments);
        var file = options.ExistingFile(arguments);
        string Edit(string text) => ClusterFile.Set(text, key, $"\"{version}\"");
        return (file, ClusterFile.Parse(Edit(ClusterFile.Read(file)), file, Environment.GetEnvironmentVariable), Edit);
    }
}
