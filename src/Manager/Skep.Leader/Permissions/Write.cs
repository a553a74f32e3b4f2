using Google.Protobuf;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>The spec of a service, network, config or secret before and after a request.</summary>
/// <param name="Present">Null for a new object.</param>
/// <param name="Wanted">Null for a removal.</param>
public sealed record Write(IMessage? Present, IMessage? Wanted)
{
    public bool IsRollback { get; private init; }

    public Annotations? Before => AnnotationsOf(Present);

    public Annotations? After => AnnotationsOf(Wanted);

    public string Name => (Before ?? After)?.Name ?? "";

    public bool IsOf<TSpec>() => (Wanted ?? Present) is TSpec;

    /// <returns>Null for a request about anything else.</returns>
    public static Write? Of(ClusterState state, IMessage request) => request switch
    {
        CreateServiceRequest create => new(null, create.Spec),
        UpdateServiceRequest { Rollback: UpdateServiceRequest.Types.Rollback.Previous } back
            when state.Services.GetValueOrDefault(back.ServiceId) is { PreviousSpec: not null } service =>
            new(service.Spec, service.PreviousSpec) { IsRollback = true },
        UpdateServiceRequest update => new(state.Services.GetValueOrDefault(update.ServiceId)?.Spec, update.Spec),
        RemoveServiceRequest remove => new(state.Services.GetValueOrDefault(remove.ServiceId)?.Spec, null),
        CreateNetworkRequest create => new(null, create.Spec),
        RemoveNetworkRequest remove => new(state.Networks.GetValueOrDefault(remove.NetworkId)?.Spec, null),
        CreateSecretRequest create => new(null, create.Spec),
        UpdateSecretRequest update => new(state.Secrets.GetValueOrDefault(update.SecretId)?.Spec, update.Spec),
        RemoveSecretRequest remove => new(state.Secrets.GetValueOrDefault(remove.SecretId)?.Spec, null),
        CreateConfigRequest create => new(null, create.Spec),
        UpdateConfigRequest update => new(state.Configs.GetValueOrDefault(update.ConfigId)?.Spec, update.Spec),
        RemoveConfigRequest remove => new(state.Configs.GetValueOrDefault(remove.ConfigId)?.Spec, null),
        _ => null,
    };

    /// <summary>The same, but a rollback has the spec that was sent with it. Only that one may be modified.</summary>
    public static Write? AsSent(ClusterState state, IMessage request) =>
        request is UpdateServiceRequest update ? Of(state, request)! with { Wanted = update.Spec } : Of(state, request);

    private static Annotations? AnnotationsOf(IMessage? spec) => spec switch
    {
        ServiceSpec service => service.Annotations,
        NetworkSpec network => network.Annotations,
        SecretSpec secret => secret.Annotations,
        ConfigSpec config => config.Annotations,
        _ => null,
    };
}
