using System.Text.RegularExpressions;
using Skep.Leader.Permissions;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>A deployer writes only the releases, volume records, leases and backup requests of its project.</summary>
internal sealed partial class RecordRules(Tenant tenant)
{
    private const string VolumeLease = $"{RecordLabels.Volume}.{RecordLabels.Lease}";

    /// <summary>Any config with the name of a record keeps that record from being written.</summary>
    public static bool IsRecord(Annotations? config) =>
        config is not null && (config.Label(RecordLabels.Kind) is not null || RecordName().IsMatch(Tenant.Short(config)));

    public Denial? DenialOf(Write write)
    {
        if (Array.Find([write.Before, write.After], config => config is not null && !IsOwn(config)) is { } foreign)
            return new(AccessRule.Record, tenant.Foreign($"the record {Tenant.Short(foreign)}"));
        var requested = BackupOrder.Parse(write.After?.Labels)?.Volumes ?? [];
        return new VolumeRules(tenant).ForeignVolumesWith(requested, tenant.Services)
            .Select(volume =>
                new Denial(AccessRule.Backup, $"{tenant.Foreign($"the volume {volume}")}, and this backup would include it"))
            .FirstOrDefault();
    }

    /// <summary>Marks a release that an admin's rollback must not trust.</summary>
    public static void MarkRelease(Annotations? config, Permit writer)
    {
        var mark = writer.Project.Length > 0 ? "true" : ContentWriter.Of(writer);
        if (mark is not null && config.Label(RecordLabels.Kind) == RecordLabels.Release)
            config!.Labels[RecordLabels.ByDeployer] = mark;
    }

    /// <summary>The skep of 0.3.0 also locks the volumes that it borrows. Nobody waits for a lease with this mark.</summary>
    public void MarkBorrowed(Annotations config)
    {
        if (!IsBorrowed(config))
            return;
        config.Labels[RecordLabels.Borrower] = tenant.Project;
        // The owner could not read a newer format, and so not take the lease.
        config.Labels.Remove(RecordFormat.Label);
    }

    private string? MountedVolumeOf(Annotations lease) => tenant.Services.SelectMany(tenant.VolumesOf)
        .FirstOrDefault(volume => Tenant.Short(lease) == RecordLabels.NameOf(volume, VolumeLease));

    private bool IsOwn(Annotations config)
    {
        var (name, project) = (Tenant.Short(config), tenant.Project);
        if (config.Namespace != tenant.Permit.Namespace || config.Label(DockerLabels.Stack) is not null)
            return false;
        var suffix = name.Split('.')[^1];
        return config.Label(RecordLabels.Kind) switch
        {
            (RecordLabels.Release or RecordLabels.Backup) and var kind => config.Label(RecordLabels.Project) == project
                && suffix.StartsWith($"{kind}-", StringComparison.Ordinal) && name == RecordLabels.NameOf(project, suffix),
            // The leader would send a helper to the host folder that such a record names.
            RecordLabels.Volume =>
                VolumeRecord.Parse(config.Labels) is { } record && record.ConfigName == name
                    && tenant.OwnsVolume(record.Volume) && SavedFolder.Parse(record.Volume) is null,
            RecordLabels.Lease when name.EndsWith($".{VolumeLease}", StringComparison.Ordinal) =>
                (config.Label(RecordLabels.Borrower) == project && IsBorrowed(config))
                || tenant.OwnsVolume(MountedVolumeOf(config) ?? name[..^(VolumeLease.Length + 1)]),
            RecordLabels.Lease => name == RecordLabels.NameOf(project, $"project.{RecordLabels.Lease}"),
            _ => false,
        };
    }

    private bool IsBorrowed(Annotations lease) => (MountedVolumeOf(lease) is { } volume && !tenant.OwnsVolume(volume))
        || (tenant.State.Configs.ByName(lease.Name)?.Spec.Annotations).Label(RecordLabels.Borrower) == tenant.Project;

    [GeneratedRegex(@"\.(release-[0-9]+|volume|(project|volume|data)\.lease)\z", RegexOptions.IgnoreCase)]
    private static partial Regex RecordName();
}
