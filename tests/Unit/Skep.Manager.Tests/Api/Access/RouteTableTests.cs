using System.Net;
using Skep.Docker.Access;
using Xunit;

namespace Skep.UnitTests.Api.Access;

/// <summary>
/// Every route, called as each role from each namespace. A: allowed. N: narrowed, so that the answer has nothing of others and their objects are not found. -: refused. ?: 404, so that docker inspect goes on.
/// The columns are
/// admin, operator, log-viewer and viewer of the cluster; then operator, developer, log-viewer and viewer of a namespace.
/// </summary>
public sealed class RouteTableTests
{
    private const string OfSkepd = """
        GET /_ping                          A  A  A  A     A  A  A  A
        HEAD /_ping                         A  A  A  A     A  A  A  A
        GET /version                        A  A  A  A     A  A  A  A
        GET /info                           A  A  A  A     N  N  N  N
        GET /events                         A  A  A  A     N  N  N  N
        GET /swarm                          A  A  A  A     N  N  N  N
        GET /nodes                          A  A  A  A     N  N  N  N
        GET /nodes/{id}                     A  A  A  A     N  N  N  N
        GET /services                       A  A  A  A     N  N  N  N
        GET /services/{id}                  A  A  A  A     N  N  N  N
        GET /tasks                          A  A  A  A     N  N  N  N
        GET /tasks/{id}                     A  A  A  A     N  N  N  N
        GET /networks                       A  A  A  A     N  N  N  N
        GET /networks/{id}                  A  A  A  A     N  N  N  N
        GET /secrets                        A  A  A  A     N  N  N  N
        GET /secrets/{id}                   A  A  A  A     N  N  N  N
        GET /configs                        A  A  A  A     N  N  N  N
        GET /configs/{id}                   A  A  A  A     N  N  N  N
        GET /skep/namespaces                A  A  A  A     N  N  N  N
        GET /skep/namespaces/{id}           A  A  A  A     N  N  N  N
        GET /networks/                      A  A  A  A     N  N  N  N
        GET /skep/history                   A  A  A  A     N  N  N  N
        GET /skep/rebalance                 A  A  A  A     N  N  N  N
        GET /skep/rebalance/plan            A  A  A  A     N  N  N  N
        POST /skep/admission                A  A  -  -     A  A  -  -
        GET /skep/admission                 A  -  -  -     -  -  -  -
        GET /skep/nodes/{id}/volumes        A  -  -  -     N  N  -  -
        DELETE /skep/nodes/{id}/volumes/{name}  A  -  -  - N  N  -  -
        GET /skep/registry                  A  -  -  -     A  A  -  -
        HEAD /skep/registry                 A  -  -  -     A  A  -  -
        POST /skep/registry                 A  -  -  -     A  A  -  -
        PUT /skep/registry                  A  -  -  -     A  A  -  -
        DELETE /skep/registry               A  -  -  -     A  A  -  -
        POST /skep/rebalance                A  A  -  -     N  N  -  -
        POST /skep/rebalance/consolidation  A  -  -  -     -  -  -  -
        GET /skep/errands                   A  A  A  A     N  N  N  N
        GET /skep/view                      A  A  A  A     N  N  N  N
        GET /skep/view/applications         A  A  A  A     N  N  N  N
        GET /skep/view/applications/{id}    A  A  A  A     N  N  N  N
        GET /skep/view/nodes                A  A  A  A     N  N  N  N
        GET /skep/view/services             A  A  A  A     N  N  N  N
        GET /skep/view/stacks               A  A  A  A     N  N  N  N
        GET /skep/view/tasks                A  A  A  A     N  N  N  N
        GET /skep/view/networks             A  A  A  A     N  N  N  N
        GET /skep/view/map                  A  A  A  A     N  N  N  N
        GET /skep/view/why/{id}             A  A  A  A     N  N  N  N
        GET /services/{id}/logs             A  A  A  -     N  N  N  -
        GET /tasks/{id}/logs                A  A  A  -     N  N  N  -
        POST /services/create               A  A  -  -     N  N  -  -
        POST /services/{id}/update          A  A  -  -     N  N  -  -
        POST /secrets/create                A  A  -  -     N  N  -  -
        POST /secrets/{id}/update           A  A  -  -     N  N  -  -
        POST /configs/create                A  A  -  -     N  N  -  -
        POST /configs/{id}/update           A  A  -  -     N  N  -  -
        POST /networks/create               A  A  -  -     N  N  -  -
        PUT /volumes/{name}                 A  A  -  -     N  N  -  -
        POST /nodes/{id}/update             A  A  -  -     N  -  -  -
        POST /volumes/create                A  -  -  -     -  -  -  -
        POST /swarm/init                    A  -  -  -     -  -  -  -
        POST /swarm/join                    A  -  -  -     -  -  -  -
        POST /swarm/leave                   A  -  -  -     -  -  -  -
        POST /swarm/unlock                  A  -  -  -     -  -  -  -
        POST /swarm/update                  A  -  -  -     -  -  -  -
        GET /swarm/unlockkey                A  -  -  -     -  -  -  -
        GET /skep/backup                    A  -  -  -     -  -  -  -
        POST /skep/adopt                    A  -  -  -     -  -  -  -
        POST /skep/return                   A  -  -  -     -  -  -  -
        POST /skep/namespaces/create        A  -  -  -     -  -  -  -
        POST /skep/namespaces/{id}/update   A  -  -  -     -  -  -  -
        DELETE /skep/namespaces/{id}        A  -  -  -     -  -  -  -
        GET /skep/tokens                    A  -  -  -     -  -  -  -
        POST /skep/tokens/create            A  -  -  -     -  -  -  -
        POST /skep/tokens/{id}/revoke       A  -  -  -     -  -  -  -
        POST /skep/nodes/{id}/approve       A  -  -  -     -  -  -  -
        POST /skep/replicas/{name}/update   A  -  -  -     -  -  -  -
        POST /skep/replicas/{name}/move     A  -  -  -     -  -  -  -
        POST /skep/replicas/{name}/remove   A  -  -  -     -  -  -  -
        DELETE /nodes/{id}                  A  -  -  -     -  -  -  -
        DELETE /services/{id}               A  A  -  -     N  N  -  -
        DELETE /secrets/{id}                A  A  -  -     N  N  -  -
        DELETE /configs/{id}                A  A  -  -     N  N  -  -
        DELETE /networks/{id}               A  A  -  -     N  N  -  -
        POST /networks/prune                A  A  -  -     N  N  -  -
        """;

    private const string OfEngine = """
        GET /containers/json                A  A  A  A     -  -  -  -
        GET /containers/c/json              A  A  A  A     ?  ?  ?  ?
        GET /images/json                    A  A  A  A     -  -  -  -
        GET /volumes                        A  A  A  A     -  -  -  -
        GET /containers/c/logs              A  A  A  -     -  -  -  -
        GET /distribution/app/json          A  A  -  -     A  A  -  -
        POST /auth                          A  A  -  -     A  A  -  -
        GET /containers/c/archive           A  -  -  -     -  -  -  -
        GET /containers/c/export            A  -  -  -     -  -  -  -
        GET /containers/c/attach/ws         A  -  -  -     -  -  -  -
        POST /containers/create             A  -  -  -     -  -  -  -
        POST /containers/c/exec             A  -  -  -     -  -  -  -
        POST /networks/n/connect            A  -  -  -     -  -  -  -
        POST /build                         A  -  -  -     -  -  -  -
        POST /plugins/pull                  A  -  -  -     -  -  -  -
        DELETE /volumes/v                   A  -  -  -     -  -  -  -
        GET /of/a/later/engine              A  -  -  -     -  -  -  -
        """;

    /// <summary>Every route that reads a body gets past its syntax with this one.</summary>
    private const string Body = """{"Name":"new","Driver":"overlay","Role":"ROLE","Availability":"active","Data":"eA==","TaskTemplate":{"ContainerSpec":{"Image":"app"}}}""";

    private static readonly string[] s_columns = ["admin", "operator", "log-viewer", "viewer", "operator@", "developer@", "log-viewer@", "viewer@"];

    public static TheoryData<string> Permits => [.. s_columns.SelectMany(column => column.EndsWith('@') ? TeamsHost.Spaces.Skip(1).Select(space => column + space) : [column])];

    [Fact]
    public async Task Every_route_has_its_line()
    {
        await using var teams = await TeamsHost.StartAsync();
        var (claims, lines) = (teams.As("admin").Routes.Claims.ToList(), Rows(OfSkepd).Select(row => $"{row[0]} {row[1]}").ToList());
        Assert.Empty(claims.Except(lines));
        Assert.Empty(lines.Except(claims));
    }

    [Theory]
    [MemberData(nameof(Permits))]
    public async Task Every_route_does_what_its_line_says(string permit)
    {
        await using var teams = await TeamsHost.StartAsync();
        var (host, space) = (teams.As(permit), Permit.Parse(permit).Namespace);
        var column = 2 + Array.IndexOf(s_columns, permit[..^space.Length]);
        var others = TeamsHost.Spaces.Except([space]).ToList();
        var strangers = others.FindAll(other => TeamsHost.NodeOf(other) != TeamsHost.NodeOf(space));
        string[] foreign = ["of-the-host", .. others.Select(TeamsHost.NameIn), .. TeamsHost.Spaces.Skip(1).Select(any => "@" + any), .. others.Where(other => other.Length > 0).Select(other => $"\"{other}\""), .. strangers.Select(other => TeamsHost.NodeOf(other).Name)];
        foreach (var row in Rows(OfEngine).Concat(Rows(OfSkepd)))
        {
            var (method, route) = (row[0], row[1]);
            // Nodes that a namespace shares are not its own.
            var wanted = space == "green" && route == "/nodes/{id}/update" ? "-" : row[column];
            var (code, answer) = await CallAsync(space);
            var seen = $"{method} {route}: {(int)code} {answer}";
            Assert.True(code == HttpStatusCode.Forbidden == (wanted == "-"), seen);
            Assert.False(permit != "admin" && answer.Contains("SWM", StringComparison.Ordinal), seen);
            Assert.True(wanted != "?" || code == HttpStatusCode.NotFound, seen);
            if (wanted != "N")
                continue;
            Assert.False(foreign.Any(answer.Contains), seen);
            Assert.True(method != "GET" || code is HttpStatusCode.OK or HttpStatusCode.NotImplemented, seen);
            if (!route.Contains("{id}", StringComparison.Ordinal))
                continue;
            Assert.True(code != HttpStatusCode.NotFound, seen);
            foreach (var other in route.Contains("/nodes/", StringComparison.Ordinal) ? strangers : others)
                Assert.Equal((route, other, HttpStatusCode.NotFound), (route, other, (await CallAsync(other)).Code));

            Task<(HttpStatusCode Code, string Body)> CallAsync(string owner)
            {
                var path = route.Contains("{id}", StringComparison.Ordinal) ? route.Replace("{id}", teams.IdOf(route, owner), StringComparison.Ordinal) : route;
                var body = route.StartsWith("/secrets", StringComparison.Ordinal)
                    ? $$"""{"Name":"new","Data":"eA==","Labels":{"com.docker.stack.namespace":"{{TeamsHost.NameIn(owner)}}"} }"""
                    : Body.Replace("ROLE", owner is "" or "green" ? "manager" : "worker", StringComparison.Ordinal);
                return host.CallAsync(method, FormattableString.Invariant($"/v1.41{path}?version=1&stdout=1&since=1&until={DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1000m}"), method == "POST" ? body : null);
            }
        }
    }

    private static IEnumerable<string[]> Rows(string table) => table.Split('\n').Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
}
