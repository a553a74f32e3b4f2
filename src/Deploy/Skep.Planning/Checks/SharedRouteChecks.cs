using Skep.Routes;

namespace Skep.Planning.Checks;

/// <summary>Finds where a project's routes and those of others affect each other. Traefik's labels allow that, so most are notes.</summary>
/// <param name="table">The routes after the deployment.</param>
/// <param name="others">The names of the other projects' services.</param>
internal sealed class SharedRouteChecks(RouteTable table, RouteTable before, IReadOnlySet<string> others)
{
    private readonly bool _hasForeignRoutes = table.Routes.Any(route => others.Contains(route.Service));

    public IEnumerable<(string Text, bool IsRefusal)> Of(string service)
    {
        foreach (var route in table.Routes.Where(route => route.Service == service))
        {
            if (route.Rule.Hosts.Count == 0 && _hasForeignRoutes)
                yield return ($"the rule {route.Rule.Text} names no hostname, so it can take requests from other projects", false);
            foreach (var login in LoginsOf(route).Where(login => others.Contains(login.Service) && NameOf(login) != login.Service))
            {
                // After a rename, the old name finds a stranger, which may let everybody in.
                var wasOwn = before.Routes.Where(former => !others.Contains(former.Service)).SelectMany(LoginsOf)
                    .Any(former => NameOf(former) == NameOf(login) && !others.Contains(former.Service));
                yield return ($"this project has no routed service {NameOf(login)}, so {login.Service} of another "
                    + "project would check its logins. "
                    + $"If that is intended, write {login.Service} in the address", wasOwn);
            }
        }
    }

    private static IEnumerable<AskedLogin> LoginsOf(Route route) => route.Steps.OfType<AskedLogin>();

    private static string NameOf(AskedLogin login) => login.Host.Split(':')[0];
}
