using Google.Protobuf;
using Skep.Docker.Access;
using Skep.Leader.Control;
using Skep.State.Namespaces;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>The checks of a write that parallel requests could get around if each manager made them on its own state.</summary>
internal static class LeaderGuard
{
    /// <summary>Applies a request, and notes in the same turn what a limited user has written.</summary>
    /// <exception cref="ControlException">It is refused.</exception>
    public static IMessage Handle(Turn turn, Permit writer, IMessage request)
    {
        var state = turn.State;
        // A request without an object or a name is invalid, and gets that error.
        if (Write.Of(state, request) is not { Name.Length: > 0 } write || write is { Wanted: not null, After: null })
            return ControlApi.Handle(turn, request);
        write = Widened(write);
        var records = WriterRecords.After(state, writer, write);
        if ((RefusalOf(state, writer, write, request) ?? RefusalOf(state, writer, records)) is { } refusal)
            throw new ControlException(ControlError.PermissionDenied, refusal);

        var response = ControlApi.Handle(turn, ContentOrigins.Mark(state, writer, request));
        if (write is { Present: NetworkSpec, Wanted: null })
            WriterRecords.Remove(turn, WriterRecords.OfNetwork(write.Name));
        records.ForEach(record => WriterRecords.Put(turn, record));
        return response;
    }

    private static string? RefusalOf(ClusterState state, Permit writer, Write write, IMessage request) => write switch
    {
        { Wanted: ServiceSpec spec } when new VolumeClaims(state) is var claims =>
            OfVolumes(claims, writer, write, spec) ?? ContentOrigins.RefusalOf(claims, write.Present as ServiceSpec, claims, spec),
        { Wanted: ConfigSpec } when WriterRecord.WriterOf(writer) is not null
            && WriterRecord.Parse(write.Name, write.After!.Labels) is { Kind: WriterRecord.Image } image
            && WriterRecords.RefusalOfImage(state, writer, InnerNames.FullNameOf(image)) is { } refusal => refusal,
        { Present: null } => SharedLimits.RefusalOf(state, writer, write.Wanted),
        _ => SharedLimits.RefusalOf(state, writer, request),
    };

    /// <summary>The API has checked this too, but an admin may have deployed a reader of the volume since.</summary>
    private static string? OfVolumes(VolumeClaims claims, Permit writer, Write write, ServiceSpec spec) =>
        VolumeName.In(spec).Any() && WriterRecords.IsWritersCode(claims.State, writer, write)
        && claims.ThroughVolumes(spec, writer).FirstOrDefault(claim => VolumeClaims.IsBeyond(writer, claim)) is { } claim
            ? $"only admins can create or change a service with {claim.What}"
            : null;

    /// <summary>Records are configs, and count towards their limit.</summary>
    private static string? RefusalOf(ClusterState state, Permit writer, List<WriterRecord> records) => records.Count switch
    {
        0 => null,
        > SharedLimits.MaxFiles => $"only admins can give a service more than {SharedLimits.MaxFiles} new volumes",
        _ => SharedLimits.RefusalOf(state, writer, WriterRecords.SpecOf(records[0])),
    };

    /// <summary>An admin may send a namespace's service with the names that the namespace has for its volumes.</summary>
    private static Write Widened(Write write)
    {
        if (write.Wanted is not ServiceSpec { Annotations.Namespace.Length: > 0 } spec)
            return write;
        spec = spec.Clone();
        InnerNames.Widen(spec);
        return write with { Wanted = spec };
    }
}
