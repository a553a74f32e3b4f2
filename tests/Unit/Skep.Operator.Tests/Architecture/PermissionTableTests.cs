using System.Reflection;
using System.Text.RegularExpressions;
using Google.Protobuf.Reflection;
using Skep.Docker.Access;
using Skep.Leader.Permissions;
using Skep.State;
using Xunit;
using Types = Skep.Docker.Types;

namespace Skep.UnitTests.Architecture;

/// <summary>Every field and label must be classified in <see cref="PermissionTable"/>.</summary>
public sealed partial class PermissionTableTests
{
    private static readonly (Type Api, MessageDescriptor Wire)[] s_specs =
    [
        (typeof(Types.ServiceSpec), Wire.ServiceSpec.Descriptor),
            (typeof(Types.NetworkCreateRequest), Wire.NetworkSpec.Descriptor),
        (typeof(Types.ConfigSpec), Wire.ConfigSpec.Descriptor), (typeof(Types.SecretSpec), Wire.SecretSpec.Descriptor),
    ];

    /// <summary>The API's fields that have another name in the table. Those with a dash are not stored.</summary>
    private static readonly Dictionary<string, string> s_renamed = """
        AnnotatedSpec.Name=Annotations.name AnnotatedSpec.Labels=Annotations.labels
        ServiceSpec.TaskTemplate=task ServiceSpec.UpdateConfig=update ServiceSpec.RollbackConfig=rollback ServiceSpec.EndpointSpec=endpoint
        TaskSpec.ContainerSpec=container TaskSpec.NetworkAttachmentSpec=attachment TaskSpec.RestartPolicy=restart TaskSpec.Runtime=generic
        Limit.Pids=ContainerSpec.pidsLimit Resources.GenericResources=generic NetworkAttachmentConfig.DriverOpts=driver_attachment_opts
        NetworkCreateRequest.Name=Annotations.name NetworkCreateRequest.Labels=Annotations.labels
        NetworkCreateRequest.Driver=Driver.name NetworkCreateRequest.Options=Driver.options
        NetworkCreateRequest.EnableIPv6=ipv6_enabled NetworkCreateRequest.ConfigFrom=network NetworkCreateRequest.ConfigOnly=-
        NetworkCreateRequest.Scope=- NetworkCreateRequest.CheckDuplicate=- NetworkCreateRequest.EnableIPv4=-
        IPAM.Driver=Driver.name IPAM.Options=Driver.options IPAM.Config=configs IPAMConfig.IPRange=range IPAMConfig.AuxAddress=reserved
        """.Split(' ', '\n').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);

    /// <summary>The fields and labels that name something, by the row of "What a name means" that has their rule.</summary>
    private static readonly Dictionary<string, string> s_references = new()
    {
        ["a config or secret"] = "ConfigReference.config_id SecretReference.secret_id",
        ["a volume"] = "Mount.source Mount.readonly VolumeOptions.nocopy VolumeOptions.labels VolumeOptions.subpath",
        ["a network"] = "NetworkAttachmentConfig.target",
        ["an image of the built-in registry"] = "ContainerSpec.image",
        ["a registry login"] = "PullOptions.registry_auth",
        ["a service or project"] = "Annotations.name com.docker.stack.namespace io.skep.project io.skep.run.project",
        ["an alias or hostname"] = "NetworkAttachmentConfig.aliases ContainerSpec.hostname",
        ["a route or middleware"] = "skep.ports skep.edge.redirect traefik.* caddy*",
        ["a service in an affinity rule"] = "skep.affinity.require skep.affinity.prefer skep.affinity.avoid skep.affinity.forbid",
        ["a host port or priority"] = "PortConfig.publish_mode skep.priority",
        ["a backup's volumes"] = "skep.backup skep.backup.schedule skep.backup.keep skep.backup.keep.* skep.backup.stop "
            + "skep.backup.before skep.backup.after skep.backup.timeout skep.backup.exclude skep.backup.verify skep.backup.check",
        ["a release or another record"] = "io.skep.record io.skep.format io.skep.release io.skep.release.* io.skep.volume "
            + "io.skep.volume.* io.skep.lease io.skep.lease.* io.skep.backup.* io.skep.writer.*",
    };

    [Fact]
    public void Every_reference_has_a_documented_rule()
    {
        var references = PermissionTable.Fields.Values.Where(rule => rule.Impact == Impact.Reference).Select(rule => rule.Field)
            .Concat(PermissionTable.LabelsWith(Impact.Reference));
        var section = File.ReadAllText(Path.Combine(SourceTree.Root, "docs/reference/access.md")).Split("\n## ")
            .Single(section => section.StartsWith("What a name means", StringComparison.Ordinal));

        Assert.Equal(references.Order(), s_references.Values.SelectMany(names => names.Split(' ')).Order());
        Assert.All(s_references.Keys, row => Assert.Contains($"\n| {row} |", section));
    }

    [Fact]
    public void It_has_exactly_the_fields_of_the_stored_specs() =>
        Assert.Equal(s_specs.SelectMany(spec => FieldsOf(spec.Wire)).Distinct().Order(), PermissionTable.Fields.Keys.Order());

    [Fact]
    public void It_has_every_field_of_the_API() => Assert.Empty(s_specs.SelectMany(spec => Missing(spec.Api, spec.Wire)));

    [Fact]
    public void It_has_every_label_that_the_code_or_the_reference_names()
    {
        var constants =
            from file in Directory.GetFiles(AppContext.BaseDirectory, "Skep.*.dll")
            where !file.EndsWith(".Tests.dll", StringComparison.Ordinal)
            from type in Assembly.LoadFrom(file).GetTypes()
            from field in type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
            where field.IsLiteral
            select $"\"{field.GetRawConstantValue()}\"";
        var sources = Directory.EnumerateFiles(Path.Combine(SourceTree.Root, "src"), "*.cs", SearchOption.AllDirectories);
        var reference = File.ReadAllText(Path.Combine(SourceTree.Root, "docs/reference/labels.md"));
        var keys =
            from section in reference.Split("\n#")
            from prefix in KeyPrefix().Matches(section)
            from key in KeyInTable().Matches(section)
            select prefix.Value + key.Value;
        var labels = sources.Select(File.ReadAllText).Concat(constants).Append(reference)
            .SelectMany(text => Label().Matches(text)).Select(found => found.Value)
            .Concat(keys).Except(["skep.sock"]).ToList();

        Assert.Superset(new HashSet<string> { "skep.scale.queue", "io.skep.volume.held", "skep.edge.login" },
            labels.ToHashSet());
        Assert.DoesNotContain(labels, label => PermissionTable.ImpactOf(label) == Impact.Unclassified);
    }

    [Theory]
    [InlineData("deployer:shop")]
    [InlineData("deployer:shop@team")]
    [InlineData("developer@team")]
    [InlineData("operator@team")]
    public void What_it_lacks_is_refused(string permit)
    {
        // A node's spec stands for fields that nobody has classified.
        var spec = new Wire.NodeSpec { Availability = Wire.NodeSpec.Types.Availability.Drain };
        var labels = new Wire.Annotations { Labels = { ["skep.scale.novel"] = "1", ["com.example.novel"] = "1" } };
        var state = new ClusterState();

        Assert.All([Assert.Single(Claims.Of(state, spec)), Assert.Single(Claims.Of(state, labels))],
            claim => Assert.Equal(Permission.No, PermissionTable.RowOf(claim.Impact).For(Permit.Parse(permit))));
        Assert.Empty(Claims.OfWrite(state, spec, spec.Clone()));
    }

    [Fact]
    public void Every_statement_on_a_leaked_credential_names_a_test()
    {
        var page = File.ReadAllText(Path.Combine(SourceTree.Root, "docs/reference/security.md"));
        var rows = page.Split("\n## ").Single(section =>
            section.StartsWith("A leaked deployer", StringComparison.Ordinal)).Split('\n')
            .Where(line => line.StartsWith('|') && !line.EndsWith("| Test |", StringComparison.Ordinal)
                && !line.Contains("---")).ToList();
        var tests = string.Concat(
            Directory.EnumerateFiles(Path.Combine(SourceTree.Root, "tests"), "*Tests*.cs", SearchOption.AllDirectories)
            .Select(File.ReadAllText));

        Assert.NotEmpty(rows);
        Assert.All(rows.SelectMany(row => row.Split('|')[^2].Split(',')),
            test => Assert.True(tests.Contains($"Task {test.Trim(' ', '`')}(")
                || tests.Contains($"void {test.Trim(' ', '`')}("), test));
    }

    private static string NameOf(FieldDescriptor field) => $"{field.ContainingType.Name}.{field.Name}";

    /// <returns>Null if the field has no fields, or if the table restricts all of it.</returns>
    private static MessageDescriptor? InnerOf(FieldDescriptor? field) =>
        field is { FieldType: FieldType.Message, IsMap: false, MessageType.File.Package: not "google.protobuf" }
        && PermissionTable.Fields.GetValueOrDefault(NameOf(field))?.Impact is Impact.None or Impact.Reference
            ? field.MessageType
            : null;

    private static IEnumerable<string> FieldsOf(MessageDescriptor? message) =>
        (message?.Fields.InDeclarationOrder() ?? []).SelectMany(field => FieldsOf(InnerOf(field)).Append(NameOf(field)));

    private static IEnumerable<string> Missing(Type api, MessageDescriptor message) =>
        api.GetProperties().SelectMany(property =>
    {
        var type = property.PropertyType.GenericTypeArguments.FirstOrDefault() ?? property.PropertyType;
        if (type == typeof(Types.ServiceMode))
            return Missing(type, message);
        var name = s_renamed.GetValueOrDefault($"{property.DeclaringType!.Name}.{property.Name}", property.Name);
        var field = message.Fields.InDeclarationOrder()
            .FirstOrDefault(field => field.Name == name || field.JsonName.Equals(name, StringComparison.OrdinalIgnoreCase));
        if (name != "-" && !PermissionTable.Fields.ContainsKey(field is null ? name : NameOf(field)))
            return [$"{api.Name}.{property.Name}"];
        return InnerOf(field) is { } inner ? Missing(type, inner) : [];
    });

    [GeneratedRegex("""(?<=["`])(io\.)?skep(\.[a-z][a-z-]*)+(?=["`=])""")]
    private static partial Regex Label();

    [GeneratedRegex(@"skep\.[a-z]+\.(?=KEY)")]
    private static partial Regex KeyPrefix();

    [GeneratedRegex(@"(?<=\n\| (`[a-z-]+`, )*`)[a-z-]+")]
    private static partial Regex KeyInTable();
}
