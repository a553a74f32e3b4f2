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

    /// <summary>Lets nodes pull the user's own images. Credentials that an update would keep for any other image are dropped.</summary>
    /// <param name="present">Null for a new service.</param>
    public static void Authorize(ClusterState state, Permit permit, Service? present, ServiceSpec spec)
    {
        if (PrefixOf(permit) is not { } prefix || PasswordOf(state, BuiltInRegistry.Reading) is not { } password || spec.Task?.Container is not { } container)
            return;
        if (container.Image.StartsWith($"{BuiltInRegistry.Address}/{prefix}", StringComparison.Ordinal))
        {
            if (!Has(container, password))
                container.PullOptions = new() { RegistryAuth = HeaderOf(password) };
            return;
        }
        // An engine sends them to whichever registry the image names.
        var former = new[] { present?.Spec, present?.PreviousSpec }.Select(other => other?.Task?.Container).Where(other => Has(other, password)).ToList();
        if (former.Count > 0 && Has(container, password) && !former.Exists(other => RepositoryOf(other!.Image) == RepositoryOf(container.Image)))
            container.PullOptions = null;
    }

    private static string RepositoryOf(string image) =>
        image.Split('@')[0] is var name && name.LastIndexOf(':') is var tag && tag > name.LastIndexOf('/') ? name[..tag] : name;

    private static string HeaderOf(string password)
    {
        var credentials = new JsonObject { ["username"] = BuiltInRegistry.User, ["password"] = password, ["serveraddress"] = BuiltInRegistry.Address };
        return Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials.ToJsonString())).Replace('+', '-').Replace('/', '_');
    }

    private static bool Has(ContainerSpec? container, string password) =>
        container?.PullOptions?.RegistryAuth is { } auth && Base64Url.IsValid(auth)
        && Encoding.UTF8.GetString(Base64Url.DecodeFromChars(auth)).Contains(password, StringComparison.Ordinal);
}
