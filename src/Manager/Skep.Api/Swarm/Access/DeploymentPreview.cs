using Google.Protobuf;
using Skep.Api.Swarm.Conversion;
using Skep.History;
using Skep.Leader.Namespaces;
using Skep.Leader.Permissions;
using Skep.State.Namespaces;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>Checks the writes of a deployment in their order, without making them.</summary>
/// <param name="state">That of the whole cluster.</param>
internal sealed class DeploymentPreview(ClusterState state, Asker asker, Types.AdmissionResult result)
{
    private readonly WriteGuard _guard = new(state, asker);
    private readonly string _space = asker.Permit.Namespace;
    private readonly HashSet<string> _removed = [];

    /// <summary>Whether an admin would be refused too.</summary>
    private bool _isImpossible = result.Refusals.Count > 0;

    /// <param name="services">Those of the request, converted.</param>
    public void Run(Types.AdmissionRequest request, List<ServiceSpec> services)
    {
        request.Networks.ForEach(network => Create("networks", network.ToWire()));
        request.Configs.ForEach(config => Create("configs", config.ToWire()));
        request.Secrets.ForEach(secret => Create("secrets", secret.ToWire()));
        List<(ServiceSpec? Present, ServiceSpec? Wanted)> changes =
            [.. request.Removed.Select(name => (Find(name), (ServiceSpec?)null))];
        foreach (var spec in services)
        {
            var name = spec.Annotations.Name;
            // The leader's answer would tell a deployer of that namespace's quota.
            if (asker.Permit.Project.Length > 0 && spec.Annotations.Namespace.Length > 0)
                throw new ApiException(400, $"invalid service name {name}");
            request.RemovedFirst.GetValueOrDefault(name)?.ForEach(Remove);
            changes.Add((Find(name), spec));
            Change(name, new(_removed.Contains(name) ? null : Find(name), spec));
        }
        request.Removed.ForEach(Remove);
        // A service may get a limited user's files through one that is written after it.
        var (before, after) = (new VolumeClaims(state), new VolumeClaims(state, services));
        foreach (var spec in services)
        {
            var name = Narrow(spec.Annotations.Name);
            if (ContentOrigins.RefusalOf(before, _removed.Contains(name) ? null : Find(name), after, spec) is { } refusal)
                result.Refusals.TryAdd(name, Narrow(refusal));
        }

        var preview = AdmissionPreview.Of(state, _space, changes);
        foreach (var (name, why) in preview.Refusals)
            result.Refusals[Narrow(name)] = Narrow(why);
        result.NeedsAdmin = asker.Permit.Role != Role.Admin && !_isImpossible && preview.Refusals.Count == 0
            && result.Refusals.Count + result.ObjectRefusals.Count > 0;
        (result.NeedsRoom, result.Shrinking) = (preview.NeedsRoom, [.. preview.Shrinking.Select(Narrow)]);
    }

    private ServiceSpec? Find(string name) => state.ServiceByName(FullName.Of(name, _space))?.Spec;

    private string Narrow(string text) => InnerNames.Narrow(text, _space);

    private void Create(string kind, IMessage spec)
    {
        if ((RefusalOf(new(null, spec)) ?? SharedLimits.RefusalOf(state, asker.Permit, spec)) is not { } refusal)
            return;
        result.ObjectRefusals.TryAdd(kind, refusal);
        _isImpossible |= state.Namespaces.TryGetValue(_space, out var space)
            && Claims.Of(state, spec).Any(claim => Admission.RefusalOf(space, claim) is not null);
    }

    private void Remove(string name)
    {
        if (name is not null && _removed.Add(name))
            Change(name, new(Find(name), null));
    }

    private void Change(string name, Write write)
    {
        if (RefusalOf(write) is { } refusal)
            result.Refusals.TryAdd(name, refusal);
        else
            _guard.Assume(write);
    }

    private string? RefusalOf(Write write)
    {
        if (_guard.Prepare(write) is [_, ..] warnings)
            result.Warnings[Narrow(write.Name)] = string.Join(". ", warnings);
        return _guard.RefusalOf(write) is { } refusal ? Narrow(refusal.Message) : null;
    }
}
