using Google.Protobuf;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Leader.Allocation;
using Skep.State.Namespaces;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>Decides which writes leave a <see cref="WriterRecord"/>, and finds those of a service.</summary>
public static class WriterRecords
{
    /// <summary>A network with only these options is what the cluster's settings would give an admin too.</summary>
    private static readonly string[] s_usualOptions = ["encrypted", "com.docker.network.driver.mtu"];

    /// <summary>The records of a service's volumes, networks and image, each with the name that the service has for it.</summary>
    public static IEnumerable<(string Name, WriterRecord Record)> Of(ClusterState state, ServiceSpec spec)
    {
        var volumes =
            from use in VolumeName.In(spec)
            from record in state.Configs.WritersOf(use.Name.Text)
            where use.Name.Overlaps(new(InnerNames.FullNameOf(record)))
            select (use.Name.Within(spec.Annotations.Namespace).Text, record);
        var networks = NetworkKinds.Of(spec).Select(use => state.Networks.GetValueOrDefault(use.Target)).OfType<Network>()
            .Select(network => Find(state, OfNetwork(network.Spec.Annotations.Name)));
        var image = RepositoryOf(spec) is { } repository ? Find(state, OfImage(repository)) : null;
        return volumes.Concat(networks.Append(image).OfType<WriterRecord>().Select(record => (record.Name, record)));
    }

    /// <summary>Any other config with a record's name counts as an operator's record.</summary>
    /// <param name="subject">Only its kind, name and namespace are used.</param>
    public static WriterRecord? Find(ClusterState state, WriterRecord subject) =>
        state.Configs.ByName(subject.ConfigName)?.Spec.Annotations is { } config
            ? WriterRecord.Parse(config.Name, config.Labels) ?? subject with { Writer = ContentWriter.Operator }
            : null;

    /// <summary>
    /// Names a stored record in an admin's command, for the refusal of a service. A namespace's messages have no full names,
    /// so it gets the ID.
    /// </summary>
    public static string ConfigOf(ClusterState state, WriterRecord record, ServiceSpec refused) =>
        record.Namespace.Length > 0 && record.Namespace == refused.Annotations.Namespace
            ? state.Configs.ByName(record.ConfigName)!.Id
            : record.ConfigName;

    public static ConfigSpec SpecOf(WriterRecord record) => new()
    {
        Annotations = new() { Name = record.ConfigName, Labels = { record.ToLabels() } },
        Data = ByteString.CopyFrom(WriterRecord.Content),
    };

    /// <param name="removedTag">Null for a push, which an admin's next build could take for its own, whatever its tag.</param>
    /// <returns>Null if a limited user may change this repository of the built-in registry.</returns>
    public static string? RefusalOfImage(ClusterState state, Permit writer, string repository, string? removedTag = null)
    {
        var claims = new VolumeClaims(state);
        return (
            from service in state.Services.Values
            where RepositoryOf(service.Spec) == repository && claims.IsBeyond(writer, service.Spec)
            where removedTag is null
                || service.Spec.Task.Container.Image.Split('@')[0].EndsWith($":{removedTag}", StringComparison.Ordinal)
            let name = service.Spec.Annotations.Namespace == writer.Namespace ? FullName.Short(service.Spec.Annotations.Name) : "a service"
            select $"only admins can change the images of {repository}, because {name} runs one with host access").FirstOrDefault();
    }

    /// <summary>The records that a write adds or changes.</summary>
    internal static List<WriterRecord> After(ClusterState state, Permit writer, Write write)
    {
        IEnumerable<WriterRecord> records = write.Wanted switch
        {
            ServiceSpec spec when IsWritersCode(state, writer, write) => OfVolumes(state, writer, spec),
            NetworkSpec network when WriterRecord.WriterOf(writer) is { } role =>
            [
                OfNetwork(network.Annotations.Name) with
                {
                    Writer = IsPlain(network) ? null : role,
                    Project = IsAmbiguous(writer, network.Annotations.Name) ? writer.Project : null,
                },
            ],
            _ => [],
        };
        return
        [
            .. from record in records
               where (record.Writer ?? record.Project) is not null
               group record by record.ConfigName into same
               let present = Find(state, same.First())
               let merged = same.Aggregate(present, (former, record) => record.After(former))
               where merged != present || state.Configs.ByName(same.Key)!.Spec.Annotations.Label(RecordLabels.Kind) != merged.Kind
               select merged,
        ];
    }

    /// <summary>Whether a limited user chooses what runs in a service. It does not if it scales, restarts or moves one.</summary>
    /// <remarks>An operator can only roll Skep's own services back. A team can give any stack such a name.</remarks>
    internal static bool IsWritersCode(ClusterState state, Permit writer, Write write) =>
        WriterRecord.WriterOf(writer) is not null && write.Wanted is ServiceSpec spec
        && (writer.IsConfined || !VolumeLabels.IsSkeps(spec.Annotations.Labels))
        && !Claims.HasSameContainer(write.Present as ServiceSpec, spec) && !new VolumeClaims(state).IsAdmins(writer, spec);

    internal static WriterRecord OfNetwork(string fullName) =>
        new(WriterRecord.Network, FullName.Short(fullName)) { Namespace = FullName.NamespaceOf(fullName) };

    internal static void Put(Turn turn, WriterRecord record)
    {
        var config = turn.State.Configs.ByName(record.ConfigName)?.Clone() ?? new() { Id = turn.Ids.NextId() };
        config.Spec = SpecOf(record);
        turn.Emit(new Mutation { PutConfig = new() { Config = config } });
    }

    internal static void Remove(Turn turn, WriterRecord record)
    {
        if (turn.State.Configs.ByName(record.ConfigName) is { } config
            && WriterRecord.Parse(record.ConfigName, config.Spec.Annotations.Labels) is not null)
            turn.Emit(new Mutation { RemoveConfig = new() { Id = config.Id } });
    }

    private static WriterRecord OfImage(string repository) => repository.Split('/', 2) is [['n', 's', '.', .. var space], var inner]
        ? new(WriterRecord.Image, inner) { Namespace = space }
        : new(WriterRecord.Image, repository);

    /// <summary>A volume that one of the project's services has already may be an admin's grant.</summary>
    private static IEnumerable<WriterRecord> OfVolumes(ClusterState state, Permit writer, ServiceSpec spec) =>
        from use in VolumeName.In(spec)
        let space = spec.Annotations.Namespace
        let volume = use.Name.Within(space)
        let isTaken = IsAmbiguous(writer, volume.Text) && !new VolumeClaims(state).UsersOf(use.Name).Any(user =>
            user.Annotations.Label(DockerLabels.Stack) == FullName.Of(writer.Project, space)
            && VolumeName.In(user).Any(other => other.Name == use.Name))
        select new WriterRecord(WriterRecord.Volume, volume.AnyVersion)
        {
            Namespace = space,
            Writer = VolumeClaims.Writes(use.Mount) ? WriterRecord.WriterOf(writer) : null,
            Project = isTaken ? writer.Project : null,
        };

    /// <summary>Whether a name of the project shop could be one of a project such as shop_eu. A template may add the _.</summary>
    private static bool IsAmbiguous(Permit writer, string name) => writer.Project.Length > 0
        && name.StartsWith($"{writer.Project}_", StringComparison.Ordinal)
        && name.AsSpan(writer.Project.Length + 1).ContainsAny('_', '{');

    private static bool IsPlain(NetworkSpec network) => network is { Attachable: false, Ipv6Enabled: false, Ingress: false }
        && network.Ipam is null or { Configs.Count: 0 } && network.DriverConfig?.Options.Keys.Except(s_usualOptions).Any() != true;

    /// <returns>Null unless the image is in the built-in registry.</returns>
    private static string? RepositoryOf(ServiceSpec spec) =>
        spec.Task?.Container?.Image is { } image && image.StartsWith($"{BuiltInRegistry.Address}/", StringComparison.Ordinal)
            ? image[(BuiltInRegistry.Address.Length + 1)..].Split(':', '@')[0]
            : null;
}
