using System.Buffers.Text;
using System.Text;
using System.Text.Json.Nodes;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>What teams and deployers may do with the built-in registry. They never get its passwords: the manager uses those for them.</summary>
internal static class RegistryAccess
{
    /// <summary>How the names of the user's repositories begin; null for a role that has none.</summary>
    public static string? PrefixOf(Permit permit) => permit is { Role: < Role.Developer } or { Namespace: "", Project: "" }
        ? null
        : BuiltInRegistry.PrefixOf(permit.Namespace) + (permit.Project.Length > 0 ? $"{permit.Project}/" : "");

    /// <returns>Null if the cluster has no registry.</returns>
    public static string? PasswordOf(ClusterState state, string purpose) =>
        state.ServiceByName(BuiltInRegistry.Service) is not null && state.Configs.ByName(BuiltInRegistry.KeyConfig) is { } key
            ? BuiltInRegistry.PasswordOf(key.Spec.Data.Span, purpose)
            : null;

    /// <summary>
    /// Lets nodes pull the user's own images. An update keeps an admin's credentials, and an engine sends them to
    /// whichever registry the image names. So they are dropped when the image moves to another registry.
    /// </summary>
    /// <param name="present">Null for a new service.</param>
    public static void Authorize(ClusterState state, Permit permit, Service? present, ServiceSpec spec)
    {
        if (permit == Permit.All || spec.Task?.Container is not { } container)
            return;
        if (PrefixOf(permit) is { } prefix && IsBelow(prefix, container.Image)
            && PasswordOf(state, BuiltInRegistry.Reading) is { } password)
        {
            if (!Has(container, password))
                container.PullOptions = new() { RegistryAuth = HeaderOf(password) };
            return;
        }
        var registries = new[] { present?.Spec, present?.PreviousSpec }.Select(other => other?.Task?.Container)
            .Where(other => other?.PullOptions?.Equals(container.PullOptions) == true)
            .Select(other => RegistryOf(other!.Image)).ToList();
        if (registries.Count > 0 && !registries.Contains(RegistryOf(container.Image)))
            container.PullOptions = null;
    }

    /// <summary>Whether an image is in the built-in registry, with this prefix.</summary>
    public static bool IsBelow(string prefix, string image) =>
        image.StartsWith($"{BuiltInRegistry.Address}/{prefix}", StringComparison.Ordinal);

    public static string RepositoryOf(string image) =>
        image.Split('@')[0] is var name && name.LastIndexOf(':') is var tag && tag > name.LastIndexOf('/') ? name[..tag] : name;

    private static string RegistryOf(string image) =>
        image.Split('/') is [var host, _, ..]
            && (host == "localhost" || host.Any(letter => letter is '.' or ':' || char.IsUpper(letter)))
            ? host
            : "docker.io";

    private static string HeaderOf(string password)
    {
        var credentials = new JsonObject { ["username"] = BuiltInRegistry.User, ["password"] = password, ["serveraddress"] = BuiltInRegistry.Address };
        return Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials.ToJsonString())).Replace('+', '-').Replace('/', '_');
    }

    private static bool Has(ContainerSpec? container, string password) =>
        container?.PullOptions?.RegistryAuth is { } auth && Base64Url.IsValid(auth)
        && Encoding.UTF8.GetString(Base64Url.DecodeFromChars(auth)).Contains(password, StringComparison.Ordinal);
}
