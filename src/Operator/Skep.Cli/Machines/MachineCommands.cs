using System.CommandLine;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Skep.Client;
using Skep.Cli.Hosts;
using Skep.Hosts;
using Skep.Hosts.Access;
using Skep.Machines;
using Skep.Planning.Nodes;

namespace Skep.Cli.Machines;

/// <summary>Makes, lists and destroys the machines of the chosen cluster.</summary>
internal static partial class MachineCommands
{
    public static Argument<string[]> Machines() => new("NAME")
    {
        Description = "Machine name, or a range such as node[1:40]",
        Arity = ArgumentArity.OneOrMore,
    };

    public static Command CreateMachines()
    {
        var size = new Argument<string>("SIZE") { Description = "Machine size, as the provider names it" };
        var names = Machines();
        var region = new Option<string?>("--region")
        {
            Description = "Region (default: the name's prefix, as in nyc3-node1, or else the template's)",
        };
        var image = new Option<string?>("--image") { Description = "OS image (default: the template's)" };
        var options = new HostOptions();
        return new Command("create", """
            Create machines. It returns once they are ordered, before they have booted. It is safe to run again after
            an interruption.

            Examples:
              skep machine create s-4vcpu-8gb mg[0:2]
              skep machine create s-2vcpu-4gb nyc3-node[1:250] ams3-node[1:250] --yes
            """) { size, names, region, image, options.Yes, options.DryRun, options.Json }.Does(async (arguments, cancellation) =>
            {
                using var fleet = Fleet.Open(arguments.GetValue(options.DryRun));
                var tag = fleet.Spec().MachineTag!;
                var present = (await fleet.OwnAsync(cancellation)).Select(machine => machine.Name).ToHashSet();
                var missing = Fleet.Names(arguments.GetValue(names)!).Where(name => !present.Contains(name)).ToList();
                var asJson = arguments.GetValue(options.Json);
                var changes = ChangeList.ToJson(missing.Select(name => $"create {name}"));
                if (missing.Count > 0)
                {
                    var kind = arguments.GetValue(size)!;
                    var price = await fleet.Driver.PriceAsync(kind, cancellation);
                    Console.Error.WriteLine(
                        $"This creates {missing.Count} machine{(missing.Count == 1 ? "" : "s")} of size "
                        + $"{kind}{(price is null ? "" : $", {price} per hour each")}: "
                        + Fleet.Shorten(missing));
                    if (fleet.IsDryRun)
                    {
                        if (asJson)
                            Console.WriteLine(changes);
                        Confirmation.ReportDryRun();
                        return;
                    }
                    options.Confirm(arguments);
                    var refused = new Dictionary<string, string>();
                    foreach (var order in missing.GroupBy(name => arguments.GetValue(region) ?? (Region().Match(name) is { Success: true } prefix ? prefix.Groups[1].Value : null)))
                    {
                        foreach (var (name, reason) in await fleet.Driver.CreateAsync(new MachineOrder([.. order], tag) { Size = kind, Region = order.Key, Image = arguments.GetValue(image) }, cancellation))
                            refused[name] = reason;
                    }
                    foreach (var (name, reason) in refused)
                        Console.Error.WriteLine($"{name}: {reason}");
                    if (refused.Count > 0)
                        throw new CommandException(
                            $"{refused.Count} of {missing.Count} machines were not created; see the errors above. To "
                            + "retry, run the same command");
                }
                if (asJson)
                    Console.WriteLine(changes);
                CommonOptions.TextOutput(asJson).WriteLine(
                    $"{missing.Count} ordered, {present.Count + missing.Count} in total. To wait for them: skep status "
                    + $"--wait active={present.Count + missing.Count}");
            });
    }

    public static Command List()
    {
        var all = new Option<bool>("--all", "-a")
        {
            Description = "List all machines of the account, not only those of this cluster",
        };
        var json = CommonOptions.Json();
        return new Command("ls", "List the machines of the selected cluster. Example: skep machine ls") { all, json }.Does(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open();
            var machines = (arguments.GetValue(all) ? await fleet.Driver.ListAsync(tag: null, cancellation) : await fleet.OwnAsync(cancellation)).OrderBy(machine => machine.Name, StringComparer.Ordinal).ToList();
            if (arguments.GetValue(json))
                Console.WriteLine(new JsonArray([.. machines.Select(machine => (JsonNode)new JsonObject { ["name"] = machine.Name, ["id"] = machine.Id, ["address"] = machine.Address, ["state"] = StateOf(machine), ["size"] = machine.Size, ["region"] = machine.Region, ["image"] = machine.Image })]).ToJsonString());
            else
                TextTable.Write(["NAME", "ADDRESS", "SIZE", "REGION", "IMAGE", "STATUS"], machines.Select(machine => new[] { machine.Name, machine.Address ?? "-", machine.Size, machine.Region, machine.Image, StateOf(machine) }));
        });
    }

    public static Command Address()
    {
        var name = new Argument<string>("NAME") { Description = "Machine name" };
        return new Command("ip", "Show the address of a machine. Example: ssh root@$(skep machine ip mg0)") { name }.Does(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open();
            Console.WriteLine(fleet.TargetOf((await fleet.FindAsync([arguments.GetValue(name)!], cancellation))[0]).Host);
        });
    }

    public static Command Remove()
    {
        var names = new Argument<string[]>("NAME")
        {
            Description = "Machine name, or a range such as node[1:40]",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var all = new Option<bool>("--all", "-a")
        {
            Description = "Destroy all machines that skep created for this cluster, and delete the cluster",
        };
        var options = new HostOptions();
        var command = new Command("rm", """
            Remove machines from the cluster, and destroy them. Only machines that skep created are destroyed. One
            with data needs --abandon-volume, or --all. If no host is left, the cluster is deleted too.

            Examples:
              skep machine rm node[41:60]
              skep machine rm --all
            """) { names, all };
        options.AddTo(command);
        return command.Does(ServiceAdvice.Around(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open(arguments.GetValue(options.DryRun));
            var spec = fleet.Spec();
            var own = await fleet.OwnAsync(cancellation);
            if (arguments.GetValue(names)!.Length == 0 && !arguments.GetValue(all))
                throw new CommandException("specify the machines to destroy, or use --all");
            var found = arguments.GetValue(all) ? own : await fleet.FindAsync(arguments.GetValue(names)!, cancellation);
            if (found.FirstOrDefault(machine => own.All(other => other.Id != machine.Id)) is { } foreign)
                throw new CommandException(
                    $"{foreign.Name} was not created by skep, so skep does not destroy it. Use your provider's tools");
            var targets = found.Where(machine => machine.Address is not null).Select(fleet.TargetOf).ToHashSet();
            var isEnd = arguments.GetValue(all) || IsEnd(spec, own, found, targets);
            if (!isEnd && spec.ClusterId is not null && !fleet.Managers(spec, own).Except(targets).Any())
                throw new CommandException(
                    "the remaining machines would have no manager. Promote one of them first, or destroy all with "
                    + "'skep machine rm --all'");
            // They only leave the cluster, and stay as they are.
            var others = isEnd ? spec.Hosts.Select(host => host.Target).Except(targets).ToList() : [];
            if (found.Count > 0)
                Console.Error.WriteLine(
                    $"This destroys {Amounts.Say((found.Count, "machine"))} and all their data: "
                    + $"{Fleet.Shorten([.. found.Select(machine => machine.Name).Order(StringComparer.Ordinal)])}");
            var managers = isEnd ? [] : fleet.Managers(spec, own).ToList();
            if (managers.Count(targets.Contains) is > 0 and var lost)
                Console.Error.WriteLine($"This removes {lost} of the cluster's {managers.Count} managers.");
            if (others.Count > 0)
                Console.Error.WriteLine(
                    "These hosts were not created by skep. They leave the cluster, and are not destroyed: "
                    + $"{Fleet.Shorten([.. others.Select(host => host.ToString())])}");
            using var ssh = options.Ssh.Connect(arguments, fleet.Driver.Identity, acceptsNewHosts: true);
            var guard = options.Data.GuardOf(arguments, ssh);
            var costs = await fleet.CostsAsync(found, NodeAction.Destroy, guard, cancellation) ?? (arguments.GetValue(all) ? [] : throw new CommandException(
                "no manager is responding, so the data on these machines is unknown. Start the managers, or delete the whole cluster with --all"));
            if (arguments.GetValue(all))
                guard = guard with { Abandoned = costs.SelectMany(cost => cost.AtRisk).Select(data => data.Name).ToHashSet() };
            DataOption.Report(guard, costs, fleet.IsDryRun, Console.Error);
            if (fleet.IsDryRun)
            {
                if (arguments.GetValue(options.Json))
                {
                    var changes = found.Select(machine => new JsonObject { ["host"] = machine.Name, ["change"] = "destroy the machine" });
                    Console.WriteLine(new JsonObject { ["changes"] = new JsonArray([.. changes]), ["data"] = DataOption.ToJson(guard, costs) }.ToJsonString());
                }
                Confirmation.ReportDryRun();
                return;
            }
            options.Confirm(arguments);
            if (others.Count > 0)
                await fleet.LetGoAsync(others, cancellation);
            var text = ClusterFile.Remove(ClusterFile.Read(fleet.File), targets.Concat(others).ToHashSet());
            TextFile.Write(fleet.File, isEnd ? ClusterFile.Unset(text, "cluster") : text);
            // Removing the nodes prints the cluster's state, which is then the only JSON object.
            var hasReported = !isEnd && spec.ClusterId is not null && await HasNodesAsync(fleet, found, targets, cancellation);
            if (hasReported)
            {
                await new HostRun(arguments, options, fleet.Spec(), fleet.File)
                {
                    Identity = fleet.Driver.Identity,
                    HasNewHosts = true,
                    IsAgreed = true,
                    Leaving = found.Select(machine => machine.Name).ToHashSet(),
                    Retry = _ => $"skep machine rm {string.Join(' ', arguments.GetValue(names)!)}",
                }.MakeAsync(_ => targets.Select(target => new HostSpec(target, HostRole.Worker)), cancellation);
            }
            await Parallel.ForEachAsync(found, new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = cancellation }, async (machine, stop) => await fleet.Driver.DestroyAsync(machine, stop));
            await Ssh.ForgetAsync(targets, cancellation);
            if (isEnd)
            {
                await DockerContext.RemoveAsync(fleet.Cluster, cancellation);
                // A new cluster of this name must not let the same people in.
                FormerAccess.Delete(FormerAccess.PathOf(fleet.Cluster));
            }
            var isJson = arguments.GetValue(options.Json);
            CommonOptions.TextOutput(isJson).WriteLine($"{Amounts.Say((found.Count, "machine"))} destroyed");
            if (isJson && !hasReported)
                Console.WriteLine(new JsonObject { ["destroyed"] = new JsonArray([.. found.Select(machine => (JsonNode)machine.Name)]) }.ToJsonString());
        }));
    }

    /// <summary>Whether nothing would be left of the cluster.</summary>
    private static bool IsEnd(ClusterSpec spec, IReadOnlyList<Machine> own, IReadOnlyList<Machine> found, HashSet<SshTarget> targets)
    {
        var gone = found.Select(machine => machine.Id).ToHashSet();
        return spec.Hosts.All(host => targets.Contains(host.Target)) && !own.Any(machine => !gone.Contains(machine.Id) && spec.Groups.Any(group => group.Has(machine.Name)));
    }

    /// <summary>Whether some of these hosts are nodes of the cluster, or nobody can tell.</summary>
    private static async Task<bool> HasNodesAsync(Fleet fleet, IReadOnlyList<Machine> machines, HashSet<SshTarget> targets, CancellationToken cancellation) =>
        await fleet.AskManagersAsync(link => link.NodesAsync(cancellation), cancellation) is not { } nodes
        || nodes.Any(node => node.Host is { } host ? targets.Contains(SshTarget.Parse(host)) : machines.Any(machine => machine.Name == node.Hostname));

    public static string StateOf(Machine machine) => machine.State switch { MachineState.New => "new", MachineState.Active => "active", _ => "off" };

    /// <summary>Regions are called nyc3, sgp1 and so on. Another first word is only a part of the name.</summary>
    [GeneratedRegex("^([a-z]{3}[0-9])-")]
    private static partial Regex Region();
}
