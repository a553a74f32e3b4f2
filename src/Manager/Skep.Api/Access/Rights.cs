using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Skep.History;

namespace Skep.Api.Access;

/// <summary>The least role for each call. What is not listed is for admins. <see cref="Swarm.Access.WriteGuard"/> looks at what a write contains.</summary>
internal static partial class Rights
{
    private static readonly FrozenDictionary<string, Role> s_least = new Dictionary<Role, string[]>
    {
        [Role.Viewer] =
        [
            "GET /_ping", "HEAD /_ping", "GET /version", "GET /info", "GET /events", "GET /swarm",
            "GET /nodes", "GET /nodes/{id}", "GET /services", "GET /services/{id}", "GET /tasks", "GET /tasks/{id}",
            "GET /networks", "GET /networks/", "GET /networks/{id}", "GET /secrets", "GET /secrets/{id}", "GET /configs", "GET /configs/{id}",
            "GET /skep/namespaces", "GET /skep/namespaces/{id}", "GET /skep/history", "GET /skep/errands", "GET /skep/rebalance", "GET /skep/rebalance/plan",
            "GET /skep/view", "GET /skep/view/nodes", "GET /skep/view/services", "GET /skep/view/stacks", "GET /skep/view/tasks", "GET /skep/view/networks", "GET /skep/view/map", "GET /skep/view/why/{id}",
        ],
        [Role.LogViewer] = ["GET /services/{id}/logs", "GET /tasks/{id}/logs"],
        [Role.Developer] =
        [
            "POST /services/create", "POST /services/{id}/update", "DELETE /services/{id}", "POST /skep/rebalance", "POST /skep/admission",
            "POST /networks/create", "POST /networks/prune", "DELETE /networks/{id}",
            "POST /secrets/create", "POST /secrets/{id}/update", "DELETE /secrets/{id}",
            "POST /configs/create", "POST /configs/{id}/update", "DELETE /configs/{id}",
            "POST /volumes/create", "PUT /volumes/{name}",
        ],
        [Role.Operator] = ["POST /nodes/{id}/update"],
    }.SelectMany(role => role.Value.Select(call => KeyValuePair.Create(call, role.Key))).ToFrozenDictionary();

    /// <param name="call">The method and the template of a route that skepd claims.</param>
    /// <returns>Null if it is allowed.</returns>
    public static ApiException? RefusalOf(Asker asker, string call) => s_least.GetValueOrDefault(call, Role.Admin) is var least && asker.Permit.Role >= least
        ? null
        : Refusal(asker, $"this needs the role {Permit.NameOf(Grantable(least, asker))}");

    /// <summary>Developers exist only in namespaces.</summary>
    private static Role Grantable(Role least, Asker asker) =>
        least == Role.Developer && asker.Permit.Namespace.Length == 0 ? Role.Operator : least;

    /// <summary>Whether a call may go to the manager's own engine. Who can start a container there is an admin.</summary>
    /// <param name="isOpen">Whether the asker's namespace allows the engine.</param>
    /// <returns>Null if it may.</returns>
    public static ApiException? RefusalOfEngine(Asker asker, bool isOpen, string method, string path)
    {
        var (permit, isReading) = (asker.Permit, method is "GET" or "HEAD");
        // By these the docker command logs in to a registry, and pins the image of a service.
        var isForRegistry = isReading ? path.StartsWith("/distribution/", StringComparison.Ordinal) : path == "/auth";
        if (permit == Permit.All || (isReading && path is "/_ping" or "/version") || (permit.Role >= Role.Developer && (isOpen || isForRegistry)))
            return null;
        if (permit.Namespace.Length > 0 && !isOpen)
            return Refusal(asker,
                "the containers, images, volumes and local networks of the manager's engine are outside the "
                + "namespace. Use docker service, docker stack and overlay networks");
        return isReading && (Lists().IsMatch(path) || (permit.Role >= Role.LogViewer && Logs().IsMatch(path))) ? null : Refusal(asker,
            "that role has read-only access to the manager's engine");
    }

    public static ApiException Refusal(Asker asker, string why) =>
        new(403, $"{asker.By} is {Permit.NameOf(asker.Permit.Role)} {(asker.Permit.Namespace.Length > 0 ? $"in namespace {asker.Permit.Namespace}" : "of this cluster")}, and {why}");

    [GeneratedRegex(@"^/(info|events|system/df|(networks|volumes)(/[^/]*)?|(containers|images)/json|containers/[^/]+/(json|stats))\z")]
    private static partial Regex Lists();

    [GeneratedRegex(@"^/containers/[^/]+/logs\z")]
    private static partial Regex Logs();
}
