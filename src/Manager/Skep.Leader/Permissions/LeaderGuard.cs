using Google.Protobuf;
using Skep.Docker.Access;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>The checks of a write that parallel requests could get around if each manager made them on its own state.</summary>
internal static class LeaderGuard
{
    /// <returns>The request as it is to be applied.</returns>
    /// <exception cref="ControlException">It is refused.</exception>
    public static IMessage Admit(ClusterState state, Permit writer, IMessage request)
    {
        var refusal = request switch
        {
            CreateServiceRequest { Spec: { Annotations: not null } spec } => ContentOrigins.RefusalOf(state, present: null, spec),
            UpdateServiceRequest update when state.Services.TryGetValue(update.ServiceId, out var service)
                && SpecAfter(service, update) is { Annotations: not null } spec => ContentOrigins.RefusalOf(state, service.Spec, spec),
            CreateNetworkRequest create => SharedLimits.RefusalOf(state, writer, create.Spec),
            CreateConfigRequest create => SharedLimits.RefusalOf(state, writer, create.Spec),
            CreateSecretRequest create => SharedLimits.RefusalOf(state, writer, create.Spec),
            _ => SharedLimits.RefusalOf(state, writer, request),
        };
        return refusal is null
            ? ContentOrigins.Mark(state, writer, request)
            : throw new ControlException(ControlError.PermissionDenied, refusal);
    }

    private static ServiceSpec? SpecAfter(Service service, UpdateServiceRequest update) =>
        update.Rollback == UpdateServiceRequest.Types.Rollback.Previous ? service.PreviousSpec : update.Spec;
}
