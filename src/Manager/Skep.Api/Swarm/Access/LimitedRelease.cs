using Skep.History;
using Skep.Leader.Permissions;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>Checks a rollback to a release that a deployer or an operator has written, and so may have forged.</summary>
internal static class LimitedRelease
{
    /// <summary>Refuses what would get host access, and warns of all else that the writer could not have deployed.</summary>
    /// <param name="services">Those of the request, converted.</param>
    public static void Check(
        ClusterState state, Asker asker, string space, Types.AdmissionRequest request, List<ServiceSpec> services,
        Types.AdmissionResult result)
    {
        if (asker.Permit.Project.Length > 0 || WriterOf(state, request.Release, space) is not { } writer)
            return;
        var theirs = new Types.AdmissionResult();
        new DeploymentPreview(state, asker with { By = "its writer", Permit = writer }, theirs)
            .Run(request, services.ConvertAll(spec => spec.Clone()));

        var removed = request.Removed.Select(name => new ServiceSpec { Annotations = new() { Name = name } });
        var claims = new VolumeClaims(state, [.. services, .. removed]);
        var proven = request.Proven.ToHashSet();
        foreach (var spec in services.Where(spec => claims.IsBeyond(writer, spec)))
        {
            var name = spec.Annotations.Name;
            var present = state.ServiceByName(FullName.Of(name, space));
            // Only an admin can have written a former spec with host access of its own.
            if (Claims.RunsTheSame(present?.Spec, spec)
                || (present?.PreviousSpec is { } previous && claims.IsAdmins(writer, previous) && Claims.RunsTheSame(previous, spec)))
                proven.Add(name);
            if (!proven.Contains(name))
            {
                result.Refusals[name] = $"{name} has host access, and {(writer.Project.Length > 0 ? "a deployer" : "an operator")} has "
                    + "written this release. No admin's release has this version of the service. Deploy a Compose file that has it";
            }
        }
        var others = theirs.Refusals.ExceptBy([.. proven, .. result.Refusals.Keys], refusal => refusal.Key);
        foreach (var (name, why) in others.Concat(theirs.ObjectRefusals))
            result.Warnings[name] = $"check this release before you approve it: {why}";
    }

    /// <returns>Null for an admin's release.</returns>
    private static Permit? WriterOf(ClusterState state, string release, string space) =>
        state.Configs.ByName(FullName.Of(release, space))?.Spec.Annotations.Labels is { } labels
        && labels.TryGetValue(RecordLabels.ByDeployer, out var mark)
            ? (mark == "true" ? Permit.OfDeployer(labels.GetValueOrDefault(RecordLabels.Project), space) : null)
                ?? ContentWriter.PermitOf(ContentWriter.Operator)
            : null;
}
