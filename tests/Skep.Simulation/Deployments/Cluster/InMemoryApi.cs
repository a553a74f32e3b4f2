using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Api;
using Skep.Api.Access;
using Skep.Api.Endpoints;
using Skep.Api.Engine;
using Skep.Api.Hosting;
using Skep.Api.Middleware;
using Skep.Api.Routing;
using Skep.Api.Swarm;
using Skep.Api.Swarm.Access;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Leader;
using Skep.State;

namespace Skep.Simulation.Deployments.Cluster;

/// <param name="Target">The path with its query, without the API version.</param>
internal sealed record ApiRequest(string Method, string Target, string Body = "")
{
    public Permit Permit { get; init; } = Permit.All;

    /// <summary>The value of <see cref="LeaseToken.Header"/>.</summary>
    public string Leases { get; init; } = "";

    public string Path => Target.Split('?')[0];

    public bool IsWrite => Method is not ("GET" or "HEAD");
}

internal sealed record ApiResponse(int Status, string Body = "")
{
    /// <summary>The rule that has refused the request.</summary>
    public AccessRule? DeniedBy { get; init; }

    /// <summary>Those by which a client recognises a manager.</summary>
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    public bool IsSuccess => Status < 300;

    public static ApiResponse Error(int status, string message) =>
        new(status, new JsonObject { ["message"] = message }.ToJsonString());
}

/// <summary>
/// The real dispatcher and swarm endpoints, called without sockets. The endpoints of the engine beside them are faked.
/// </summary>
internal sealed class InMemoryApi : ISwarmLifecycle, IManager
{
    public const string EngineVersion = "28.5.1";

    /// <summary>
    /// Stands for <see cref="RecordLabels.Prefix"/> in the state of a manager that must not enforce volume records.
    /// </summary>
    public const string UnenforcedPrefix = "io.unenforced.";

    private static readonly EngineClient s_noEngine = new(EngineAddress.None);
    private static readonly EngineForwarder s_noForwarder = new(EngineAddress.None, null!, NullLoggerFactory.Instance);
    private static readonly ListenAddress.Unix s_socket = new("/run/docker.sock");

    private readonly SimulatedCluster _cluster;
    private readonly bool _isStock;
    private readonly ApiDispatcher _dispatcher;
    private readonly ErrorAnswers _pipeline;

    /// <summary>Clients poll. Their reads are answered once for each version of the state.</summary>
    private readonly Dictionary<ApiRequest, (ulong Version, ApiResponse Response)> _reads = [];

    /// <param name="isStock">Acts as a stock manager: no /skep endpoints, and a scheduler that sees no volume records.</param>
    public InMemoryApi(SimulatedCluster cluster, bool isStock)
    {
        (_cluster, _isStock) = (cluster, isStock);
        _ = Store.Subscribe(_ => { }, onReset: _reads.Clear);
        var routes = new ApiRoutes();
        var swarm = new SwarmApi(this, routes, time: cluster.Clock.ForProcess(() => true), volumes: new HostVolumes(cluster),
            registry: new AcceptingRegistry());
        new SystemEndpoints(s_noEngine, swarm.Info, ApiHost.ProductVersion).Map(routes);
        _dispatcher = new ApiDispatcher(routes, new Askers(null, swarm.Info), swarm.Info, s_noEngine, s_noForwarder,
            ApiHost.ProductVersion);
        _pipeline = new ErrorAnswers(DispatchAsync, NullLogger<ErrorAnswers>.Instance);
    }

    public event Action? Changed
    {
        add { }
        remove { }
    }

    public SwarmStatus Status =>
        new(LocalNodeState.Active, _cluster.Hosts[0].NodeId, "10.0.0.1", Self.Id, Self.Id) { IsManagedBySkepd = true };

    public IManager Manager => this;

    public ManagerSelf Self => _cluster.Manager.Self;

    public StateStore Store => _cluster.Manager.Store;

    public bool IsLeader => true;

    public async Task<ApiResponse> SendAsync(ApiRequest request)
    {
        if (AnswerAsEngine(request) is { } faked)
            return faked;
        var version = _cluster.State.Version;
        if (!request.IsWrite && _reads.TryGetValue(request, out var known) && known.Version == version)
            return known.Response;
        var response = await _cluster.Inline.CallInlineAsync(() => HandleAsync(request));
        // The nodes' volumes are not in the state.
        if (!request.IsWrite && !request.Path.EndsWith("/volumes", StringComparison.Ordinal))
            _reads[request] = (version, response);
        return response;
    }

    public Task<TReply> SubmitAsync<TReply>(Input<TReply> input, CancellationToken cancellation = default) =>
        _cluster.Inline.CallLoopAsync(() => _cluster.Manager.SubmitAsync(input, cancellation));

    public Task ReadBarrierAsync(CancellationToken cancellation = default) => Task.CompletedTask;

    public Task<string> InitAsync(SwarmInit init, CancellationToken cancellation) => throw new NotSupportedException();

    public Task JoinAsync(SwarmJoin join, CancellationToken cancellation) => throw new NotSupportedException();

    public Task LeaveAsync(bool force, CancellationToken cancellation) => throw new NotSupportedException();

    public Task UnlockAsync(string unlockKey, CancellationToken cancellation) => throw new NotSupportedException();

    public Task<string> GetUnlockKeyAsync(CancellationToken cancellation) => throw new NotSupportedException();

    private async Task<ApiResponse> HandleAsync(ApiRequest request)
    {
        string ToManager(string text) =>
            _isStock ? text.Replace(RecordLabels.Prefix, UnenforcedPrefix, StringComparison.Ordinal) : text;
        var target = ToManager(request.Target);
        var http = new DefaultHttpContext();
        http.Features.Set(s_socket with { Permit = request.Permit });
        http.Features.Get<IHttpRequestFeature>()!.RawTarget = $"/v{ApiVersionRange.OfSwarm.Max}{target}";
        http.Request.Method = request.Method;
        http.Request.QueryString = new(target[request.Path.Length..]);
        if (!_isStock)
            http.Request.Headers[LeaseToken.Header] = request.Leases;
        http.Request.ContentType = "application/json";
        http.Request.Body = new MemoryStream(Encoding.UTF8.GetBytes(ToManager(request.Body)));
        using var output = new MemoryStream();
        http.Response.Body = output;
        await _pipeline.InvokeAsync(http);
        var body = Encoding.UTF8.GetString(output.GetBuffer(), 0, (int)output.Length);
        return new(http.Response.StatusCode,
            _isStock ? body.Replace(UnenforcedPrefix, RecordLabels.Prefix, StringComparison.Ordinal) : body)
        {
            DeniedBy = http.Features.Get<DeniedException>()?.Rule,
            Headers =
            [
                .. from header in http.Response.Headers
                   where header.Key == PingHeaders.Swarm || (header.Key == "Server" && !_isStock)
                   select (header.Key, $"{header.Value}"),
            ],
        };
    }

    private async Task DispatchAsync(HttpContext http)
    {
        try
        {
            await _dispatcher.InvokeAsync(http);
        }
        catch (DeniedException denied)
        {
            http.Features.Set(denied);
            throw;
        }
        catch (Exception e) when (e is not ApiException)
        {
            _cluster.Loop.Fail("no exceptions", e.ToString());
            throw;
        }
    }

    private ApiResponse? AnswerAsEngine(ApiRequest request) => Uri.UnescapeDataString(request.Path).Split('/') switch
    {
        ["", "version"] when _isStock => new(200, $$"""{"Version":"{{EngineVersion}}","ApiVersion":"{{ApiVersionRange.OfSwarm.Max}}"}"""),
        ["", "skep", ..] when _isStock => ApiResponse.Error(404, "page not found"),
        ["", "distribution", .. var image, "json"] => LookUp(string.Join('/', image)),
        ["", "volumes", var name] when !request.IsWrite =>
            _cluster.Hosts[0].Volumes.ContainsKey(name) && !_cluster.DeniesVolumes
            ? new(200, $$"""{"Name":"{{name}}","Driver":"local","Mountpoint":"/var/lib/docker/volumes/{{name}}/_data"}""")
            : ApiResponse.Error(404, $"get {name}: no such volume"),
        _ => null,
    };

    private ApiResponse LookUp(string image)
    {
        if (!_cluster.Registry.IsReachable)
            return ApiResponse.Error(500, "Get \"https://registry.test/v2/\": dial tcp: i/o timeout");
        return _cluster.Registry.DigestOf(image) is { } digest
            ? new(200, $$"""{"Descriptor":{"digest":"{{digest}}"},"Platforms":[{"architecture":"amd64","os":"linux"}]}""")
            : ApiResponse.Error(403, "errors: denied: requested access to the resource is denied");
    }

    /// <summary>Stands for the built-in registry, behind the managers' checks.</summary>
    private sealed class AcceptingRegistry : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage());
    }
}
