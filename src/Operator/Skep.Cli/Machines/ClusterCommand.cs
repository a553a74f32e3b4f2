using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Hosts;
using Skep.Machines;
using Skep.Operations.Provisioning;

namespace Skep.Cli.Machines;

/// <summary>skep cluster keeps templates of clusters, and skep use and skep active choose among them, as belt did.</summary>
internal static class ClusterCommand
{
    public static Command Create() => new("template", """
        Manage machine templates. A template belongs to one cluster, and names its provider's driver and the default
        region, size and image. Templates are stored in .skep/NAME/config.yaml, or in belt's .belt directory if it exists.

        Examples:
          skep machine template create swarm2k --driver digitalocean
          skep machine template update region=sgp1 image=debian-13-x64
          skep machine template ls
        """) { New(), List(), Config(), Update(), Use() };

    private static Command Use()
    {
        var name = new Argument<string?>("NAME") { Description = "Cluster name", Arity = ArgumentArity.ZeroOrOne };
        return new Command("use", """
            Select the template, and so the cluster, for machine commands. Without NAME, print the selected one.

            Example: skep machine template use swarm2k
            """) { name }.Does(arguments =>
        {
            if (arguments.GetValue(name) is { } chosen)
                ClusterHome.Here.Use(chosen);
            Console.WriteLine(ClusterHome.Here.Chosen);
        });
    }

    public static Command Active()
    {
        var node = new Argument<string?>("NODE") { Description = "Machine name", Arity = ArgumentArity.ZeroOrOne };
        return new Command("active", "Show or select the node for 'machine docker' and 'machine env'. Example: skep machine active mg0") { node }.Does(async (arguments, cancellation) =>
        {
            var cluster = ClusterHome.Here.Chosen;
            if (arguments.GetValue(node) is { } chosen)
            {
                using var fleet = Fleet.Open(arguments.Context());
                await fleet.FindAsync([chosen], cancellation);
                ClusterHome.Here.UseNode(cluster, chosen);
            }
            Console.WriteLine($"{cluster}/{ClusterHome.Here.ActiveNode(cluster) ?? throw new CommandException("no active node. To select one: skep machine active NODE")}");
        });
    }

    private static Command New()
    {
        var name = new Argument<string>("NAME") { Description = "Cluster name" };
        var driver = new Option<string>("--driver") { Description = $"Provider driver: {string.Join(", ", MachineDrivers.Names)}", Required = true };
        var define = new Option<string[]>("--define")
        {
            Description = "Driver setting; see docs/reference/machines.md",
            HelpName = "key=value",
        };
        var save = new Option<bool>("--save-secrets")
        {
            Description = "Store tokens in the template (default: read them from the environment each time)",
        };
        return new Command("create", """
            Create a template, and select it.

            Example:
              skep machine template create swarm2k --driver digitalocean --define region=sgp1
            """) { name, driver, define, save }.Does(arguments =>
        {
            var cluster = arguments.GetValue(name)!;
            // The name is checked as that of a docker context, which it becomes.
            if (ClusterFile.ValidateName(cluster) is { } error)
                throw new CommandException(error);
            if (File.Exists(ClusterHome.Here.ConfigOf(cluster)))
                throw new CommandException(
                    $"template '{cluster}' already exists. To change it: skep machine template use {cluster} && skep "
                    + "machine template update KEY=VALUE");
            Save(cluster, arguments.GetValue(driver)!, MachineTemplate.Empty, arguments.GetValue(define) ?? [], arguments.GetValue(save));
            ClusterHome.Here.Use(cluster);
            Console.WriteLine(cluster);
        });
    }

    private static Command Update()
    {
        var values = new Argument<string[]>("KEY=VALUE") { Description = "Driver settings", Arity = ArgumentArity.OneOrMore };
        var save = new Option<bool>("--save-secrets") { Description = "Store tokens in the template" };
        return new Command("update", "Update the selected template. Example: skep machine template update region=ams3 size=s-4vcpu-8gb") { values, save }.Does(arguments =>
        {
            var cluster = ClusterHome.Here.Chosen;
            var (driver, template) = ClusterHome.Here.TemplateOf(cluster);
            Save(cluster, driver, template, arguments.GetValue(values)!, arguments.GetValue(save));
        });
    }

    private static Command Config()
    {
        var json = CommonOptions.Json();
        return new Command("show", """
            Show the selected template, without its secrets.

            Example: skep machine template show
            """) { json }.Does(arguments =>
        {
            var (driver, template) = ClusterHome.Here.TemplateOf(ClusterHome.Here.Chosen);
            var shown = Secrets(driver).Where(template.Settings.ContainsKey).Aggregate(template, (rest, key) => rest.With(key, "(hidden)"));
            var settings = new JsonObject(shown.Settings.Select(setting => KeyValuePair.Create(setting.Key, (JsonNode?)setting.Value)));
            if (arguments.GetValue(json))
                Console.WriteLine(new JsonObject { ["driver"] = driver, ["settings"] = settings }.ToJsonString());
            else
                Console.Write(shown.Write(driver));
        });
    }

    private static Command List()
    {
        var json = CommonOptions.Json();
        return new Command("ls", "List the templates in this directory. Example: skep machine template ls") { json }.Does(arguments =>
        {
            var active = ClusterHome.Here.Active;
            var rows = ClusterHome.Here.Names.Select(name =>
            {
                var spec = File.Exists(ClusterHome.Here.FileOf(name)) ? ClusterFile.Open(ClusterHome.Here.FileOf(name)) : null;
                return (Name: name, Driver: ClusterHome.Here.TemplateOf(name).Driver, Node: ClusterHome.Here.ActiveNode(name), Managers: Count(spec, HostRole.Manager), Workers: Count(spec, HostRole.Worker));
            }).ToList();
            if (arguments.GetValue(json))
                Console.WriteLine(new JsonArray([.. rows.Select(row => (JsonNode)new JsonObject { ["name"] = row.Name, ["chosen"] = row.Name == active, ["driver"] = row.Driver, ["node"] = row.Node, ["managers"] = row.Managers, ["workers"] = row.Workers })]).ToJsonString());
            else
                TextTable.Write(["CLUSTER", "DRIVER", "ACTIVE", "MANAGERS", "WORKERS"], rows.Select(row => new[] { row.Name + (row.Name == active ? " *" : ""), row.Driver, row.Node ?? "-", $"{row.Managers}", $"{row.Workers}" }));
        });
    }

    private static int Count(ClusterSpec? spec, HostRole role) => spec?.ClusterId is null ? 0 : spec.Hosts.Count(host => host.Role == role) + spec.Groups.Where(group => group.Role == role).Sum(group => group.Count);

    private static IEnumerable<string> Secrets(string driver) => MachineDrivers.SettingsOf(driver).Where(setting => setting.IsSecret).Select(setting => setting.Key);

    private static void Save(string cluster, string driver, MachineTemplate template, IEnumerable<string> definitions, bool withSecrets)
    {
        var secrets = Secrets(driver).Select(key => key.Replace('-', '_')).ToHashSet();
        foreach (var definition in definitions)
        {
            if (definition.Split('=', 2) is not [var key, var value])
                throw new CommandException($"invalid setting '{definition}': use KEY=VALUE");
            if (secrets.Contains(key.Replace('-', '_')) && !withSecrets)
                Console.Error.WriteLine($"skep: {key} is not written to the template. Set it in your shell as {driver.ToUpperInvariant()}_{key.Replace('-', '_').ToUpperInvariant()}, or add --save-secrets");
            else
                template = template.With(key, value);
        }
        // A wrong key is told now, and not when the first machine is made.
        MachineDrivers.Check(driver, template);
        ClusterHome.Here.Save(cluster, driver, template);
    }
}
