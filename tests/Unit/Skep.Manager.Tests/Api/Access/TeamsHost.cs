using System.Net;
using Skep.Api.Engine;
using Skep.Client.Transport;
using Skep.Docker.Access;
using Skep.State;
using Skep.UnitTests.Api.Swarm;

namespace Skep.UnitTests.Api.Access;

/// <summary>
/// The API of a cluster with teams, beside an engine that agrees to everything. red has the node beta, blue has gamma, and green shares alpha. Each of them, and the cluster outside
/// of them, has a service, a network, a secret and a config with the name that <see cref="NameIn"/> gives.
/// </summary>
internal sealed class TeamsHost : IAsyncDisposable
{
    public static readonly string[] Spaces = ["", "red", "blue", "green"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-teams");
    private readonly FakeEngine _engine;
    private SwarmHost _host = null!;

    private TeamsHost() => _engine = new(EnginePath, (_, stream) => FakeEngine.JsonAsync(stream, """{"Engine":"of-the-host"}"""));

    private string EnginePath => Path.Combine(_folder.FullName, "engine.sock");

    public static string NameIn(string space) => space.Length == 0 ? "of-nobody" : $"of-{space}";

    public static (string Id, string Name) NodeOf(string space) => space switch { "red" => (Given.Node2, "beta"), "blue" => (Given.Node3, "gamma"), _ => (Given.Node1, "alpha") };

    /// <param name="taskQuota">Of each namespace; 0 for none.</param>
    public static async Task<TeamsHost> StartAsync(long taskQuota = 0)
    {
        var teams = new TeamsHost();
        teams._host = await SwarmHost.StartBesideAsync(EngineAddress.Parse("unix://" + teams.EnginePath), null, [.. Spaces.Skip(1).SelectMany(space => Seed(space, taskQuota))]);
        foreach (var space in Spaces)
        {
            var host = teams.As(space.Length == 0 ? "admin" : $"developer@{space}");
            var named = $$""" "Name":"{{NameIn(space)}}","Labels":{"com.docker.stack.namespace":"{{NameIn(space)}}"} """;
            await host.PostAsync("/services/create", $$"""{ {{named}},"TaskTemplate":{"ContainerSpec":{"Image":"{{NameIn(space)}}"} },"Mode":{"Global":{} } }""", HttpStatusCode.Created);
            await host.PostAsync("/networks/create", $$"""{ {{named}},"Driver":"overlay"}""", HttpStatusCode.Created);
            foreach (var kind in (string[])["secrets", "configs"])
                await host.PostAsync($"/{kind}/create", $$"""{ {{named}},"Data":"eA=="}""", HttpStatusCode.Created);
        }
        return teams;
    }

    /// <summary>The API, for somebody with this permit from now on.</summary>
    public SwarmHost As(string permit)
    {
        _host.Headers.Clear();
        foreach (var (name, value) in CallerHeaders.Of(Permit.Parse(permit)))
            _host.Headers.Add(name, value);
        return _host;
    }

    /// <summary>The id of a namespace's object of the kind that a route is about.</summary>
    public string IdOf(string route, string space) => _host.Store.Read(state =>
    {
        var name = Wire.FullName.Of(NameIn(space), space);
        return route.Split('/', StringSplitOptions.RemoveEmptyEntries) switch
        {
            ["nodes", ..] or ["skep", "nodes", ..] => NodeOf(space).Id,
            ["skep", "namespaces", ..] => space.Length == 0 ? "none" : space,
            ["skep", "view", "applications", ..] => NameIn(space),
            ["tasks", ..] => state.Tasks.OfService(state.ServiceByName(name)!.Id).First().Id,
            ["networks", ..] => state.Networks.Values.Single(one => one.Spec.Annotations.Name == name).Id,
            ["secrets", ..] => state.Secrets.Values.Single(one => one.Spec.Annotations.Name == name).Id,
            ["configs", ..] => state.Configs.Values.Single(one => one.Spec.Annotations.Name == name).Id,
            _ => state.ServiceByName(name)!.Id,
        };
    });

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _engine.Dispose();
        _folder.Delete(recursive: true);
    }

    private static IEnumerable<Mutation> Seed(string space, long taskQuota)
    {
        yield return new() { PutNamespace = new() { Namespace = new() { Id = space, Spec = new() { OwnNodes = space != "green", Tasks = taskQuota } } } };
        if (space == "green")
            yield break;
        var put = Given.Cluster().Single(mutation => mutation.PutNode?.Node.Id == NodeOf(space).Id);
        put.PutNode.Node.Spec.Annotations.Labels[Wire.FullName.Label] = put.PutNode.Node.Owner = space;
        yield return put;
    }
}
