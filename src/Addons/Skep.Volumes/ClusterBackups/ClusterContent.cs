using System.Security.Cryptography;
using Skep.Planning.Specs;

namespace Skep.Volumes.ClusterBackups;

/// <summary>Hashes that change when a backup of the cluster is outdated. Tasks, leases and helpers do not count.</summary>
/// <param name="Images">Of the built-in registry's images that services use; empty if they use none.</param>
internal sealed record ClusterContent(string State, string Images)
{
    public static async Task<ClusterContent> ReadAsync(DockerApi api, CancellationToken cancellation) => Of(
        await api.Services.ListAsync(cancellation),
        await api.Configs.ListAsync(cancellation),
        await api.Secrets.ListAsync(cancellation),
        await api.Nodes.ListAsync(cancellation));

    public static ClusterContent Of(
        IEnumerable<Types.Service> services, IEnumerable<Types.Config> configs, IEnumerable<Types.Secret> secrets, IEnumerable<Types.Node> nodes)
    {
        var lasting = services.Where(service => service.Spec.Stack() != VolumeLabels.Stack).ToList();
        var stored = configs.Where(config => !IsHelpers(config.Spec.Name) && !config.Spec.Name.StartsWith(Routes.EdgeNames.Probes, StringComparison.Ordinal)
            && config.Spec.Labels?.GetValueOrDefault(RecordLabels.Kind) != RecordLabels.Lease);
        var images = lasting.SelectMany(service => new[] { service.Spec, service.PreviousSpec }).Select(spec => spec?.Image() ?? "")
            .Where(image => image.StartsWith($"{BuiltInRegistry.Address}/", StringComparison.Ordinal)).ToList();
        return new(
            HashOf(
            [
                .. lasting.Select(service => $"{service.ID} {service.Version.Index}"),
                .. stored.Select(config => $"{config.ID} {config.Version.Index}"),
                .. secrets.Where(secret => !IsHelpers(secret.Spec.Name)).Select(secret => secret.ID),
                .. nodes.SelectMany(node => (node.Spec.Labels ?? []).Select(label => $"{node.ID} {label}").Append($"{node.ID} {node.Spec.Role}")),
            ]),
            images.Count > 0 && lasting.Exists(service => service.Spec.Name == BuiltInRegistry.Service) ? HashOf(images) : "");
    }

    private static bool IsHelpers(string name) => name.StartsWith($"{VolumeLabels.Stack}_", StringComparison.Ordinal);

    private static string HashOf(IEnumerable<string> lines) => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines.Distinct().Order(StringComparer.Ordinal)))))[..16];
}
