using Google.Protobuf;
using Skep.Api.Access;
using Skep.Docker.Grants;
using Skep.History;
using Skep.Leader.Namespaces;
using Skep.Leader.Permissions;
using Skep.Leader.Scheduling;
using Skep.State.Namespaces;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>Keeps a write within what its sender may change. The rules of a namespace itself are the leader's to keep.</summary>
/// <param name="state">That of the whole cluster.</param>
internal sealed class WriteGuard(ClusterState state, Asker asker)
{
    private readonly Permit _permit = asker.Permit;
    private readonly Tenant _tenant = new(state, asker.Permit);
    private readonly VolumeClaims _claims = new(state);

    /// <summary>Null unless the sender is a deployer.</summary>
    private ProjectGuard? Project => field ??= _permit.Project.Length > 0 ? new(_tenant) : null;

    /// <summary>Completes a request, before it is checked.</summary>
    /// <returns>Warnings for the client.</returns>
    public List<string> Prepare(IMessage request)
    {
        // A namespace does not see this label.
        if (request is UpdateNodeRequest node && _permit.Namespace.Length > 0
            && (state.Nodes.GetValueOrDefault(node.NodeId)?.Spec.Annotations).Label(FullName.Label) is { } label)
            node.Spec.Annotations.Labels.TryAdd(FullName.Label, label);
        if (Write.AsSent(state, request) is not { } write)
            return [];
        if (write.Wanted is ServiceSpec spec)
        {
            var present = request is UpdateServiceRequest update ? state.Services.GetValueOrDefault(update.ServiceId) : null;
            RegistryAccess.Authorize(state, _permit, present, spec);
        }
        return Prepare(write);
    }

    /// <inheritdoc cref="Prepare(IMessage)"/>
    public List<string> Prepare(Write write)
    {
        // In a namespace that shares the common nodes, an admin means their ingress network.
        var space = write.Wanted is NetworkSpec { Ingress: true } && _permit.Role == Role.Admin
            ? state.NodeOwnerFor(_permit.Namespace)
            : _permit.Namespace;
        write.After?.Name = FullName.Of(write.After.Name, space);
        if (write.Wanted is ServiceSpec spec)
            InnerNames.Widen(spec);
        if (write.Wanted is ConfigSpec config)
            RecordRules.MarkRelease(config.Annotations, _permit);
        return Project?.Confine(write) ?? [];
    }

    /// <returns>Null if the request is allowed.</returns>
    public ApiException? RefusalOf(IMessage request) => request switch
    {
        _ when _permit.Role == Role.Admin => null,
        UpdateNodeRequest update => Refusal(OfNode(update)),
        _ => Write.Of(state, request) is { } write ? RefusalOf(write) : Refusal("only admins can do that"),
    };

    /// <returns>Null if the write is allowed.</returns>
    public ApiException? RefusalOf(Write write)
    {
        if (_permit.Role == Role.Admin)
            return null;
        if (Refusal(OwnData.RefusalOf(state, write, _permit)) is { } refusal)
            return refusal;
        if (!_permit.IsConfined)
            return Refusal(OperatorGuard.RefusalOf(state, write) ?? OfTable(write)?.Text);
        var denial = Project?.OfOwner(write) ?? OfNamespace(write) ?? OfTable(write) ?? Project?.OfTaken(write) ?? OfShared(write);
        return denial is null ? null : new DeniedException(asker, denial);
    }

    /// <summary>For a preview: checks the following writes as if this one of a service had been made.</summary>
    public void Assume(Write write)
    {
        _tenant.Services.RemoveAll(spec => spec.Annotations.Name == write.Name);
        if (write.Wanted is ServiceSpec wanted)
            _tenant.Services.Add(wanted);
    }

    private ApiException? Refusal(string? why) => why is null ? null : Rights.Refusal(asker, why);

    private IEnumerable<Claim> ClaimsOf(IMessage? spec) => _claims.All(spec, _permit);

    private Denial? OfTable(Write write)
    {
        if (write.Wanted is not { } wanted)
            return null;
        // An operator may return to what has run before, unless an admin has taken some of its access away.
        // A spec that only feeds host access may be one that a limited user has written.
        var claims = write.IsRollback && _permit.Role == Role.Operator && (_permit.IsConfined || _claims.IsAdmins(_permit, wanted))
            ? ClaimsOf(wanted).Except(ClaimsOf(write.Present))
            : Claims.OfWrite(ClaimsOf, write.Present, wanted);
        bool IsDenied(Claim claim) => PermissionTable.RowOf(claim.Impact).For(_permit) switch
        {
            Permission.IfGranted =>
                wanted is not ServiceSpec spec
                    || !_tenant.GrantsFor(spec).Exists(grant => ClaimsOf(grant).Contains(claim)),
            var permission => permission == Permission.No,
        };
        var space = state.Namespaces.GetValueOrDefault(_permit.Namespace);
        var verb = write.IsRollback
            ? "roll a service back to"
            : wanted is ServiceSpec ? "create or change a service with" : "use";
        return (
            from claim in claims
            // A grant brings capabilities and security options with it, which the user has not written.
            orderby claim.Impact != Impact.HostGrant
            let text = (space is null ? null : Admission.RefusalOf(space, claim))
                ?? (IsDenied(claim) ? $"only admins can {verb} {claim.What}" : null)
            where text is not null
            select new Denial(AccessRule.Table, text)).FirstOrDefault();
    }

    private Denial? OfShared(Write write)
    {
        if (!write.IsOf<ServiceSpec>())
            return null;
        var denials = Project?.OfService(write) ?? [];
        if (write.Wanted is not ServiceSpec spec)
            return denials.FirstOrDefault();
        var nodes = new NodeRules(_tenant);
        denials = denials.Concat(nodes.DenialsOf(spec).Except(_tenant.GrantsFor(spec).SelectMany(nodes.DenialsOf)));
        return denials.FirstOrDefault() is { } denial
            ? denial with { Text = $"{denial.Text}. To allow this anyway, an admin must make the first deployment with it" }
            : null;
    }

    private Denial? OfNamespace(Write write) => write switch
    {
        { Present: NetworkSpec { Ingress: true } network } when network.Annotations.Namespace != _permit.Namespace =>
            new(AccessRule.Ownership,
                "the ingress network belongs to the nodes outside of your namespace, so you cannot change it"),
        _ when write.IsOf<ServiceSpec>() && FullName.Short(write.Name) == NamespaceUse.EdgeService =>
            new(AccessRule.Ownership, "only admins can change or remove a namespace's reverse proxy"),
        _ => null,
    };

    private string? OfNode(UpdateNodeRequest update)
    {
        if (!state.Nodes.TryGetValue(update.NodeId, out var node))
            return null;
        if (_permit.Namespace.Length > 0 && node.Owner != _permit.Namespace)
            return "users of a namespace cannot change the common nodes, which belong to no namespace";
        var isManager = state.Managers.Values.Any(manager => manager.IsMember && manager.HostNodeId == node.Id);
        if (isManager != (update.Spec.DesiredRole == NodeRole.Manager))
            return "only admins can promote and demote nodes";
        bool Changes(string name) =>
            node.Spec.Annotations?.Labels.GetValueOrDefault(name) != update.Spec.Annotations.Labels.GetValueOrDefault(name);
        var hostLabels = update.Spec.Annotations.Labels.Keys.Concat(node.Spec.Annotations?.Labels.Keys ?? []).Where(HostLabel.IsOne);
        string[] ofAdmins = [FullName.Label, NodeRoles.ExchangeLabel, DockerLabels.Host, NodeTrust.PublicAddressLabel, .. hostLabels];
        return Array.Find(ofAdmins, Changes) is { } label
            ? $"only admins can change the label {label}"
            : null;
    }
}
