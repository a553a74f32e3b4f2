using System.Text.RegularExpressions;
using Skep.Docker.Grants;
using Skep.Machines;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;

namespace Skep.Hosts;

/// <summary>Reads and writes cluster.yaml. The people who edit it keep their comments: hosts are added to the text as it is.</summary>
public static partial class ClusterFile
{
    /// <summary>The newest form of the file that this program understands. It rises when older programs would misread a file.</summary>
    private const int Version = 1;

    private const string SiteLabel = Docker.AffinityRule.SiteLabel;
    private static readonly string[] Keys = ["version", "name", "cluster", "stock", "skep", "engine", "settings", "tls", "rebalance", "max-cost",
        "packing", "wireguard", "firewall", "allow", "allow-untrusted", "open-ports", "encrypt-overlays", "private-network",
        EngineSource.Key, "managers", "workers", "machines", "namespaces", "addons", "hosts"];
    private static readonly string[] Availabilities = ["active", "pause", "drain"];
    private static readonly string[] HostKeys =
        ["ssh", "role", "address", "availability", "site", "namespace", "labels", HostLabel.FileKey, ReplicaLabels.FileKey];

    /// <summary>Reads a file, whose values may name variables of this process.</summary>
    /// <exception cref="CommandException">There is no such file, or it is not what it may be.</exception>
    public static ClusterSpec Open(string path) => Parse(Read(path), path, Environment.GetEnvironmentVariable);

    /// <exception cref="CommandException">There is no such file.</exception>
    public static string Read(string path) =>
        File.Exists(path) ? TextFile.Read(path) : throw new CommandException(
            $"{path} not found. Name your file with -f, or create one with 'skep up HOST…' (this works for an existing "
            + "cluster too)");

    /// <param name="name">The name of the file, for messages.</param>
    /// <param name="environment">Finds the environment variables that values refer to.</param>
    /// <exception cref="CommandException">The text is not what a cluster file may be. The message names the line.</exception>
    public static ClusterSpec Parse(string text, string name, Func<string, string?> environment)
    {
        var reader = new Reader(name, environment);
        CheckSpaces(text, name);
        var whole = Load(text, name);
        CheckVersion(whole, reader);
        var root = reader.Mapping(whole, "the file", Keys);
        string? Text(string key) => root.GetValueOrDefault(key) is { } node ? reader.Text(node) : null;
        var tls = reader.OneOf(root, "tls", "none", "managers", "all");
        bool? Flag(string key) => Text(key) switch
        {
            null => null,
            "false" or "False" or "FALSE" => false,
            "true" or "True" or "TRUE" => true,
            var other => throw reader.Wrong(root[key], $"{key} must be true or false, not '{other}'"),
        };
        var clusterName = Text("name") ?? "swarm";
        IEnumerable<MachineGroup> Groups(string key, HostRole role) => root.GetValueOrDefault(key) is not { } node ? []
            : (node is YamlSequenceNode list ? list.Children : [node]).Select(group => GroupOf(group, role, $"{clusterName}-{key.TrimEnd('s')}", reader));
        var spec = new ClusterSpec
        {
            Name = clusterName,
            ClusterId = Text("cluster"),
            HasStockManagers = Flag("stock") ?? false,
            Rebalances = Flag("rebalance"),
            Packs = Flag("packing"),
            MostCost = root.GetValueOrDefault("max-cost") is { } cost ? reader.Cost(cost) : null,
            SkepVersion = Text("skep"),
            EngineVersion = Text("engine"),
            EngineRepository =
                Text(EngineSource.Key) is { } source ? reader.Try(root[EngineSource.Key], () => EngineSource.UrlOf(source)) : null,
            Settings = root.GetValueOrDefault("settings") is { } settings ? SettingsOf(settings, reader) : null,
            Tls = tls switch { "managers" => TlsPlaces.Managers, "all" => TlsPlaces.All, _ => TlsPlaces.None },
            RemovesTls = tls == "none",
            MachineTag = Text("machines"),
            Addons = AddonsOf(root.GetValueOrDefault("addons"), reader),
            Groups = [.. Groups("managers", HostRole.Manager), .. Groups("workers", HostRole.Worker)],
            Hosts = root.GetValueOrDefault("hosts") is { } hosts ? [.. reader.List(hosts).SelectMany(host => HostsOf(host, reader))] : [],
        };
        spec = WithNetwork(spec, root, Flag, reader);
        if (ValidateName(spec.Name) is { } error)
            throw reader.Wrong(root["name"], error);
        void RefuseOnStock(bool? isUsed, string place, string key, string feature)
        {
            if (isUsed == true && spec.HasStockManagers)
                throw reader.Wrong(root[place], $"Docker's built-in managers (stock: true) do not support {feature}. "
                    + $"Remove {key}, or migrate to Skep's managers: skep cluster adopt");
        }
        RefuseOnStock(spec.Rebalances, "rebalance", "rebalance", "rebalancing");
        RefuseOnStock(spec.Packs, "packing", "packing", "packing");
        RefuseOnStock(spec.Groups.Any(group => group.Headroom is not null), "workers", "consolidate", "consolidation");
        var twice = spec.Hosts.GroupBy(host => host.Target).FirstOrDefault(group => group.Count() > 1);
        if (spec.Groups.FirstOrDefault(group => spec.Groups.Any(other => other != group && other.Name == group.Name)) is { } same)
            throw new CommandException(
                $"{name}: two machine groups are named '{same.Name}'. Rename one of them, for example name: db");
        spec = spec with { Groups = [.. spec.Groups.Select(group => group.Among(spec.Groups, name))] };
        return twice is null ? spec with { Namespaces = NamespacesOf(root.GetValueOrDefault("namespaces"), spec, reader) } : throw reader.Wrong(root["hosts"],
            $"the host {twice.Key} is listed twice");
    }

    /// <returns>Why a cluster cannot have this name; null if it can.</returns>
    public static string? ValidateName(string name)
    {
        if (ContextName().IsMatch(name))
            return null;
        return name is { Length: 1 }
            ? $"the name '{name}' is too short: a Docker context name needs at least two characters"
            : $"the name '{name}' is invalid: use the letters a to z, digits, dots, dashes and underscores, and start "
                + "with a letter or digit";
    }

    /// <summary>A mark for the machines of a cluster. Providers take small letters, digits, dashes and underscores.</summary>
    /// <param name="random">Tells clusters of the same name apart.</param>
    public static string NewMachineTag(string cluster, string random) => $"skep-{cluster.ToLowerInvariant().Replace('.', '_').Replace('+', '_')}-{random}";

    /// <summary>The text of a new file.</summary>
    public static string Write(ClusterSpec spec) => Add($"""
        # The hosts of the cluster '{spec.Name}'. Edit this file, then run: skep apply
        # All keys are explained in docs/guides/hosts.md. Values may name environment variables: $[VARIABLE]
        version: {Version}
        name: {spec.Name}{(spec.HasStockManagers ? "\nstock: true" : "")}{(spec.SkepVersion is { } skep ? $"\nskep: {skep}" : "")}{(spec.EngineVersion is { } engine ? $"\nengine: \"{engine}\"" : "")}
        hosts:

        """.Replace("$[VARIABLE]", "${VARIABLE}", StringComparison.Ordinal), spec.Hosts);

    /// <summary>Adds hosts behind those that are there.</summary>
    public static string Add(string text, IEnumerable<HostSpec> hosts)
    {
        var (key, value) = Find(text, "hosts");
        var added = hosts.ToList();
        if (added.Count == 0)
            return text;
        if (value is YamlSequenceNode { Children: [], Style: SequenceStyle.Flow } empty)
            return Add(Replace(text, empty, ""), added);
        if (value is YamlSequenceNode { Style: SequenceStyle.Flow } flow)
            return Flow(text, flow, [.. flow.Children.Select(item => Source(text, item)), .. added.Select(host => $"{{{string.Join(", ", Values(host))}}}")]);
        var lines = text.TrimEnd('\n').Split('\n').ToList();
        var indent = "  ";
        // The lines of the file count from 1, so the last line of the list is also the index behind it.
        var index = lines.Count;
        if (value is YamlSequenceNode { Children: [.., var last] } present)
        {
            index = LastLine(last);
            indent = new string(' ', (int)Math.Max(0, present.Children[0].Start.Column - 3));
        }
        else if (key is null)
        {
            lines.Add("hosts:");
            index = lines.Count;
        }
        else
        {
            index = (int)key.Start.Line;
        }
        lines.InsertRange(index, added.SelectMany(host => Values(host).Select((line, number) => $"{indent}{(number == 0 ? "- " : "  ")}{line}")));
        return string.Join('\n', lines) + "\n";
    }

    /// <summary>Takes hosts out of the list. A host that stands there as a part of a pattern cannot be taken out.</summary>
    /// <exception cref="CommandException">One of the hosts stands there as a part of a pattern.</exception>
    public static string Remove(string text, IReadOnlySet<SshTarget> hosts)
    {
        if (Find(text, "hosts").Value is not YamlSequenceNode list)
            return text;
        var gone = list.Children.Where(item => Stands(item, hosts)).ToList();
        if (list.Style == SequenceStyle.Flow)
            return gone.Count == 0 ? text : Flow(text, list, [.. list.Children.Except(gone).Select(item => Source(text, item))]);
        var lines = text.Split('\n').ToList();
        foreach (var item in gone.AsEnumerable().Reverse())
        {
            var first = (int)item.Start.Line - 1;
            lines.RemoveRange(first, LastLine(item) - first);
        }
        return string.Join('\n', lines);
    }

    /// <summary>Changes one of the values at the top, or adds it behind the name. A comment behind the value stays.</summary>
    public static string Set(string text, string key, string value)
    {
        var (present, former) = Find(text, key);
        if (former is YamlScalarNode { Value.Length: > 0 })
            return Replace(text, former, value);
        var lines = text.Split('\n').ToList();
        if (present is not null)
            lines[(int)present.Start.Line - 1] = $"{key}: {value}";
        else
            lines.Insert(lines.FindIndex(line => line.StartsWith("name:", StringComparison.Ordinal)) + 1, $"{key}: {value}");
        return string.Join('\n', lines);
    }

    /// <summary>Removes one of the values at the top.</summary>
    public static string Unset(string text, string key) => string.Join('\n', text.Split('\n').Where(line => !line.StartsWith(key + ":", StringComparison.Ordinal)));

    /// <summary>Removes keys at the top, each with the lines of its value.</summary>
    public static string Without(string text, params string[] keys)
    {
        var lines = text.Split('\n').ToList();
        var entries = keys.Select(key => Find(text, key)).Where(entry => entry.Key is not null).OrderByDescending(entry => entry.Key!.Start.Line);
        foreach (var (key, value) in entries)
        {
            var first = (int)key!.Start.Line - 1;
            var last = value is YamlScalarNode { Value: null or "" } ? first : Math.Max(first, LastLine(value!) - 1);
            // The bracket that ends a value may have a line of its own.
            while (last + 1 < lines.Count && lines[last + 1].TrimStart() is [']' or '}', ..])
                last++;
            lines.RemoveRange(first, Math.Min(last, lines.Count - 1) - first + 1);
        }
        return string.Join('\n', lines);
    }

    private static (YamlNode? Key, YamlNode? Value) Find(string text, string key)
    {
        var found = (Load(text, "the file") as YamlMappingNode)?.Children.FirstOrDefault(pair => pair.Key is YamlScalarNode name && name.Value == key);
        return (found?.Key, found?.Value);
    }

    private static string Source(string text, YamlNode node) => text[(int)node.Start.Index..EndOf(text, node)];

    private static string Replace(string text, YamlNode node, string source) => text[..(int)node.Start.Index] + source + text[EndOf(text, node)..];

    /// <summary>Where a value ends. Of what stands in brackets, the parser knows only where it begins.</summary>
    private static int EndOf(string text, YamlNode node)
    {
        var parts = node switch { YamlSequenceNode list => list.Children, YamlMappingNode mapping => mapping.Children.Select(pair => pair.Value), _ => null };
        if (parts is null)
            return (int)node.End.Index;
        var end = parts.Select(part => EndOf(text, part)).Append((int)node.Start.Index + 1).Max();
        while (text[end] is not (']' or '}'))
            end = text[end] == '#' ? text.IndexOf('\n', end) : end + 1;
        return end + 1;
    }

    /// <summary>Writes a list that stands in brackets.</summary>
    private static string Flow(string text, YamlSequenceNode list, IEnumerable<string> items) => Replace(text, list, $"[{string.Join(", ", items)}]");

    /// <exception cref="CommandException">Some of the hosts stand there, together with others in a pattern.</exception>
    private static bool Stands(YamlNode item, IReadOnlySet<SshTarget> hosts)
    {
        var ssh = (item as YamlScalarNode ?? (item as YamlMappingNode)?.Children.FirstOrDefault(pair => pair.Key is YamlScalarNode { Value: "ssh" }).Value as YamlScalarNode)?.Value ?? "";
        if (ssh.Contains("${", StringComparison.Ordinal) || HostPattern.Expand(ssh).ToList() is not { } targets || !targets.Any(hosts.Contains))
            return false;
        return targets.All(hosts.Contains) ? true : throw new CommandException(
            $"{ssh} lists several hosts on one line: edit that line by hand, then run skep apply");
    }

    private static IEnumerable<string> Values(HostSpec host)
    {
        yield return $"ssh: \"{host.Target}\"";
        if (host.Role == HostRole.Manager)
            yield return "role: manager";
        if (host.Address is { } address)
            yield return $"address: \"{address}\"";
        if (host.Availability is { } availability)
            yield return $"availability: {availability}";
    }

    private static int LastLine(YamlNode node) => (int)(node switch
    {
        YamlMappingNode { Children.Count: > 0 } mapping => mapping.Children.Max(pair => LastLine(pair.Value)),
        YamlSequenceNode { Children.Count: > 0 } sequence => sequence.Children.Max(LastLine),
        _ => node.End.Line,
    });

    private static YamlNode? Load(string text, string name)
    {
        try
        {
            var yaml = new YamlStream();
            yaml.Load(new StringReader(text));
            return yaml.Documents.Count == 0 ? null : yaml.Documents[0].RootNode;
        }
        catch (YamlException e)
        {
            // The parser names the line where the block began.
            var tab = text.Split('\n').Index().FirstOrDefault(line => line.Index + 1 >= e.Start.Line && line.Item.TrimStart(' ').StartsWith('\t'));
            throw new CommandException(tab.Item is null ? $"{name}:{e.Start.Line}: {e.Message}"
                : $"{name}:{tab.Index + 1}: this line is indented with a tab. YAML allows only spaces");
        }
    }

    /// <exception cref="CommandException">The file is newer than this program.</exception>
    private static void CheckVersion(YamlNode? file, Reader reader)
    {
        if (file is not YamlMappingNode root || !root.Children.TryGetValue("version", out var node))
            return;
        if (!int.TryParse(reader.Text(node), NumberStyles.None, CultureInfo.InvariantCulture, out var version) || version < 1)
            throw reader.Wrong(node,
                $"version must be the file format version, currently {Version}. To set the skepd version, use the key "
                + $"'skep'");
        if (version > Version)
            throw reader.Wrong(node,
                $"this file has format version {version}, but this skep supports only {Version}: upgrade skep on this "
                + "machine (docs/getting-started/install.md)");
    }

    private static MachineGroup GroupOf(YamlNode node, HostRole role, string name, Reader reader)
    {
        var values = reader.Mapping(node, "a machine group");
        string? Take(string key) => values.Remove(key, out var value) ? reader.Text(value) : null;
        var driver = Take("driver") ?? throw reader.Wrong(node,
            $"a machine group needs a driver: {string.Join(", ", MachineDrivers.Names)}");
        if (!int.TryParse(Take("count"), NumberStyles.None, CultureInfo.InvariantCulture, out var count) || count > MachineGroup.MostMachines)
            throw reader.Wrong(node, $"a machine group needs a count from 0 to {MachineGroup.MostMachines}");
        var labels = values.Remove("labels", out var given) ? reader.Texts(given) : [];
        if (Take("namespace") is { } space)
            labels[DockerLabels.Namespace] = space;
        if (Take("site") is { } site)
            labels[SiteLabel] = site;
        var availability = reader.OneOf(values, "availability", Availabilities);
        values.Remove("availability");
        var hasHostAccess = reader.OneOf(values, HostLabel.FileKey, "true", "false") == "true";
        values.Remove(HostLabel.FileKey);
        var most = 0;
        if (Take("max") is { } max && (!int.TryParse(max, NumberStyles.None, CultureInfo.InvariantCulture, out most) || most < count || most > MachineGroup.MostMachines || role != HostRole.Worker || availability is "pause" or "drain"))
            throw reader.Wrong(node,
                $"max must be a number from count to {MachineGroup.MostMachines}, and applies only to groups of active "
                + $"workers");
        if (!Docker.GoDuration.TryParse(Take("idle") ?? "10m", out var idle, hasDays: true) || idle < 1_000_000_000)
            throw reader.Wrong(node, "idle must be a duration of at least 1s, such as 10m");
        decimal? cost = values.Remove("cost", out var stated) ? reader.Cost(stated) : null;
        var headroom = HeadroomOf(node, values, hasMax: most > 0, reader);
        name = Take("name") ?? name;
        var settings = values.Aggregate(MachineTemplate.Empty, (template, pair) => template.With(pair.Key, reader.Text(pair.Value)));
        return new MachineGroup(role, name, driver, count, settings)
        {
            Availability = availability,
            Labels = labels,
            HasHostAccess = hasHostAccess,
            Most = most,
            Idle = TimeSpan.FromTicks(idle / 100),
            Headroom = headroom,
            Cost = cost,
        };
    }

    /// <summary>Takes the keys consolidate and headroom out of a group's values.</summary>
    private static int? HeadroomOf(YamlNode group, Dictionary<string, YamlNode> values, bool hasMax, Reader reader)
    {
        var consolidates = reader.OneOf(values, "consolidate", "true", "false");
        values.Remove("consolidate");
        if (consolidates == "true" && !hasMax)
            throw reader.Wrong(group, "consolidate empties only machines beyond count, so the group needs a max");
        if (!values.Remove("headroom", out var given))
            return consolidates == "true" ? MachineGroup.DefaultHeadroom : null;
        if (reader.Text(given) is not [.. var digits, '%']
            || !int.TryParse(digits.TrimEnd(), NumberStyles.None, CultureInfo.InvariantCulture, out var percent) || percent > 90)
        {
            throw reader.Wrong(given, "headroom must be a whole percentage from 0% to 90%, such as 20%");
        }
        return consolidates is null ? throw reader.Wrong(given, "headroom needs consolidate: true")
            : consolidates == "true" ? percent : null;
    }

    private static IEnumerable<HostSpec> HostsOf(YamlNode node, Reader reader)
    {
        // A word alone is a worker.
        var host = node is YamlScalarNode ? new Dictionary<string, YamlNode> { ["ssh"] = node } : reader.Mapping(node, "a host", HostKeys);
        string? Text(string key) => host.GetValueOrDefault(key) is { } value ? reader.Text(value) : null;
        var role = reader.OneOf(host, "role", "manager", "worker") == "manager" ? HostRole.Manager : HostRole.Worker;
        var labels = host.GetValueOrDefault("labels") is { } given ? reader.Texts(given) : [];
        if (Text("namespace") is { } space)
            labels[DockerLabels.Namespace] = space;
        if (Text("site") is { } site)
            labels[SiteLabel] = site;
        var ssh = Text("ssh") ?? throw reader.Wrong(node, "a host needs the key 'ssh', for example ssh: root@10.0.0.1");
        var targets = reader.Try(host["ssh"], () => HostPattern.Expand(ssh).ToList());
        if (targets.Count > 1 && Text("address") is not null)
            throw reader.Wrong(host["address"], "address can be set only for a single host, not for a pattern");
        var (address, availability) = (Text("address"), reader.OneOf(host, "availability", Availabilities));
        return targets.Select(target => new HostSpec(target, role)
        {
            Address = address,
            Availability = availability,
            Labels = labels,
            HasHostAccess = reader.OneOf(host, HostLabel.FileKey, "true", "false") == "true",
            HasReplicas = reader.OneOf(host, ReplicaLabels.FileKey, "true", "false") == "true",
        });
    }

    /// <summary>Reads YAML's nodes, and says where one is wrong.</summary>
    private sealed class Reader(string file, Func<string, string?> environment)
    {
        public CommandException Wrong(YamlNode node, string message) => new($"{file}:{node.Start.Line}: {message}");

        public T Try<T>(YamlNode node, Func<T> read)
        {
            try
            {
                return read();
            }
            catch (CommandException e)
            {
                throw Wrong(node, e.Message);
            }
        }

        public Dictionary<string, YamlNode> Mapping(YamlNode? node, string what, string[]? keys = null)
        {
            if (node is null or YamlScalarNode { Value: null or "" })
                return [];
            if (node is not YamlMappingNode mapping)
                throw Wrong(node, $"{what} must be a mapping of keys and values");
            var values = new Dictionary<string, YamlNode>();
            foreach (var (key, value) in mapping.Children)
            {
                var name = (key as YamlScalarNode)?.Value ?? "";
                if (keys is not null && !keys.Contains(name))
                    throw Wrong(key, $"unknown key '{name}' in {what}. Valid keys: {string.Join(", ", keys)}");
                values[name] = value;
            }
            return values;
        }

        /// <returns>The choice that the key's value names, in any case; null without the key.</returns>
        public string? OneOf(Dictionary<string, YamlNode> values, string key, params string[] choices) =>
            values.GetValueOrDefault(key) is not { } node ? null
            : node is not YamlScalarNode ? throw Wrong(node, $"{key} must be one of {string.Join(", ", choices)}")
            : Array.Find(choices, choice => choice.Equals(Text(node), StringComparison.OrdinalIgnoreCase))
                ?? throw Wrong(node, $"{key} must be one of {string.Join(", ", choices)}, not '{Text(node)}'");

        public decimal Cost(YamlNode node) => ClusterMachines.CostIn(Text(node)) ?? throw Wrong(node,
            "a cost must be a price per hour, such as 0.25");

        public Dictionary<string, string> Texts(YamlNode node) => Mapping(node, "this").ToDictionary(pair => pair.Key, pair => Text(pair.Value));

        public IEnumerable<YamlNode> List(YamlNode node) => node switch
        {
            YamlSequenceNode list => list.Children,
            YamlScalarNode { Value: null or "" } => [],
            _ => throw Wrong(node, "expected a list (lines that start with a dash)"),
        };

        public string Text(YamlNode node) => node is YamlScalarNode scalar
            ? Variable().Replace(scalar.Value ?? "", match => match.Value == "$$" ? "$" : ValueOf(node, match))
            : throw Wrong(node, "expected a single value");

        private string ValueOf(YamlNode node, Match match) =>
            environment(match.Groups["name"].Value) is { Length: > 0 } value ? value
            : match.Groups["default"] is { Success: true } otherwise ? otherwise.Value
            : throw Wrong(node, $"the environment variable {match.Groups["name"].Value} is not set");
    }

    [GeneratedRegex(@"\$\$|\$\{(?<name>\w+)(:-(?<default>[^}]*))?\}")]
    private static partial Regex Variable();

    /// <summary>docker's rule for the names of contexts.</summary>
    [GeneratedRegex("^[a-zA-Z0-9][a-zA-Z0-9_.+-]+$")]
    private static partial Regex ContextName();
}
