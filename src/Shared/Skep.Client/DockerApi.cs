using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Skep.Client.Objects;
using Skep.Client.Transport;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Docker.Json;

namespace Skep.Client;

/// <summary>Receives a part of a body. The bytes are valid only during the call.</summary>
public delegate void PartWriter(ReadOnlySpan<byte> part);

/// <summary>Calls a manager's Docker API: over a unix socket, TCP with or without TLS, or ssh.</summary>
/// <remarks>
/// The swarm's objects have typed clients, such as <see cref="Services"/>. The methods that take a path are for the
/// other endpoints; paths have no version, which is negotiated. A request fails with a <see cref="DockerException"/> if
/// the API refuses it, and with a <see cref="DockerConnectionException"/> or <see cref="SshException"/> without an answer.
/// Before that, it is repeated as far as its <see cref="RetryPolicy"/> allows.
/// </remarks>
public sealed class DockerApi : IDisposable
{
    private const int MostTries = 5;

    /// <summary>Each connection over ssh is a session of its own there, and sshd allows ten (MaxSessions).</summary>
    private const int MostSessions = 8;

    private static bool s_hasWarned;

    private readonly ApiConnection _connection;
    private readonly RetryPolicy _policy;
    private readonly Retries _retries;
    private readonly ApiWriter _writer;
    private readonly IDisposable?[] _owned;
    private Func<DockerEndpoint?>? _endpoint;
    private Types.SystemVersion? _pinnedVersion;
    private Types.SystemVersion? _lastVersion;

    private DockerApi(ApiConnection connection, RetryPolicy policy, IDisposable?[] owned, Retries? retries = null)
    {
        (_connection, _policy, _owned) = (connection, policy, owned);
        _retries = retries ?? new(policy, connection);
        _writer = new(connection, _retries);
    }

    /// <summary>Where requests go now, whatever the Docker context says meanwhile; null for a connection without an address.</summary>
    public DockerEndpoint? Endpoint => _endpoint?.Invoke();

    public ServiceClient Services => new(this);

    public ObjectReader<Types.Task> Tasks => new(this, "/tasks");

    public NodeClient Nodes => new(this);

    public TokenClient Tokens => new(this);

    public ReplicaClient Replicas => new(this);

    public NetworkClient Networks => new(this);

    public ObjectClient<Types.Config, Types.ConfigSpec> Configs => new(this, "/configs", config => config.Spec);

    public ObjectClient<Types.Secret, Types.SecretSpec> Secrets => new(this, "/secrets", secret => secret.Spec);

    public ContainerClient Containers => new(this);

    public ImageClient Images => new(this);

    public VolumeClient Volumes => new(this, "/volumes");

    public NamespaceClient Namespaces => new(this);

    public LogClient Logs => new(this);

    public RecordStore<Types.Config, Types.ConfigSpec> ConfigRecords => new(Configs, config => config.Spec, "config");

    public RecordStore<Types.Secret, Types.SecretSpec> SecretRecords => new(Secrets, secret => secret.Spec, "secret");

    public SwarmClient Swarm => new(this);

    /// <param name="host">The address, like docker's -H; null for what the docker command would use (see <see cref="DockerEndpoint.Find(string?)"/>).</param>
    /// <param name="connections">The connections for an ssh:// address, which the caller disposes; null to open new ones.</param>
    /// <param name="permit">What an admin limits this connection to; null for what the user's settings say.</param>
    /// <param name="space">The namespace that an admin works in: empty for none, and null for what the user's settings say.</param>
    /// <param name="retry">Null for <see cref="RetryPolicy.Default"/>.</param>
    /// <exception cref="CommandException">The address has an unknown form.</exception>
    public static DockerApi Connect(
        string? host, Ssh? connections = null, Permit? permit = null, string? space = null, RetryPolicy? retry = null)
    {
        var headers = permit is null ? CallerHeaders.OfUser() : CallerHeaders.Of(permit);
        if (space is "")
            headers.Remove(Permit.NamespaceHeader);
        else if (space is not null)
            headers[Permit.NamespaceHeader] = space;
        var endpoint = DockerEndpoint.Find(host);
        var managers = endpoint.Managers();
        retry ??= RetryPolicy.Default;
        if (endpoint.IgnoresManagerList && !Interlocked.Exchange(ref s_hasWarned, true))
        {
            retry.Report($"ignoring {DockerEndpoint.ManagersVariable}, because DOCKER_HOST={endpoint.Address} is not in it. "
                + "Add that address if it belongs to the same cluster");
        }
        var ssh = connections ?? (managers.Any(manager => manager.StartsWith("ssh://", StringComparison.Ordinal)) ? new Ssh() : null);
        var endpoints = managers.Select(manager => endpoint with { Address = manager }).ToList();
        var handlers = endpoints.ConvertAll(one => ManagerHandler.To(one, ssh));
        var connection = new ApiConnection(handlers, managers, headers, retry.Clock, Switch);
        return new(connection, retry, [connection, connections is null ? ssh : null]) { _endpoint = () => endpoints[connection.Current] };

        void Switch(int former, int found)
        {
            retry.Report($"{managers[former]} is not responding as a manager, or reaches no leader. "
                + $"Switched {(endpoint.Context is null ? "" : "skep and docker ")}to {managers[found]}");
            if (endpoint.Context is not null)
                endpoint.Lead([managers[found], .. managers.Where((_, index) => index != found)]);
        }
    }

    /// <summary>The API behind a unix socket of another host. It does not wait for that host, whose state is the question.</summary>
    public static DockerApi Connect(Ssh ssh, SshTarget target, string socket)
    {
        var handler = ManagerHandler.Over(_ => ValueTask.FromResult(ssh.OpenSocket(target, socket)), MostSessions);
        var connection = new ApiConnection([handler], [$"{target}:{socket}"], [], TimeProvider.System, (_, _) => { });
        return new(connection, RetryPolicy.NoWait, [connection]);
    }

    /// <summary>The API behind a handler, such as a manager in a simulation.</summary>
    /// <param name="name">Stands for it in messages.</param>
    /// <param name="retry">Null for <see cref="RetryPolicy.NoWait"/>, and to leave timeouts to the handler.</param>
    public static DockerApi Connect(HttpMessageHandler handler, string name, RetryPolicy? retry = null)
    {
        var timeout = retry is null ? Timeout.InfiniteTimeSpan : ApiConnection.DefaultTimeout;
        retry ??= RetryPolicy.NoWait;
        var connection = new ApiConnection([new(ManagerHandler.Local, handler)], [name], [], retry.Clock, (_, _) => { })
        {
            Timeout = timeout,
        };
        return new(connection, retry, [connection]);
    }

    /// <summary>Joins connections to single managers of one cluster into one that fails over. It disposes them.</summary>
    public static DockerApi ConnectToAny(IReadOnlyList<DockerApi> managers, RetryPolicy retry)
    {
        ArgumentNullException.ThrowIfNull(retry);
        var connection = ApiConnection.ToAny([.. managers.Select(manager => manager._connection)], retry.Clock);
        return new(connection, retry, [.. managers]);
    }

    /// <summary>Stays with the manager that is in use now, for several calls to its engine. It ends with this connection.</summary>
    /// <param name="lost">When it is cancelled, requests fail at once as if they had timed out.</param>
    public DockerApi OnThisManager(CancellationToken lost = default)
    {
        var (connection, endpoint) = (_connection.ToCurrentManager(lost), Endpoint);
        return new(connection, _policy with { Timeout = TimeSpan.Zero }, []) { _endpoint = () => endpoint };
    }

    /// <summary>The same connection, but its writes do not depend on the leases that this one holds.</summary>
    public DockerApi WithoutLeases() => new(_connection, _policy, [], _retries) { _endpoint = _endpoint };

    /// <summary>Until <see cref="Drop"/>, each write to the cluster carries the lease's token, and fails if the lease is lost.</summary>
    public void Hold(IHeldLease lease) => _writer.Hold(lease);

    public void Drop(IHeldLease lease) => _writer.Drop(lease);

    /// <summary>Repeats idempotent work of several requests, such as a push, while it fails in an outage.</summary>
    /// <param name="timeout">For work that must outlast a longer outage than the connection's policy allows.</param>
    public Task<T> RetryAsync<T>(Func<Task<T>> work, CancellationToken cancellation, TimeSpan? timeout = null) =>
        (timeout is { } own ? new(_policy with { Timeout = own }, _connection) : _retries).RunAsync(work, _ => true, cancellation);

    /// <inheritdoc cref="RetryAsync{T}"/>
    public Task RetryAsync(Func<Task> work, CancellationToken cancellation, TimeSpan? timeout = null) => RetryAsync(async () =>
    {
        await work();
        return true;
    }, cancellation, timeout);

    public Task<Types.SystemInfo> InfoAsync(CancellationToken cancellation) =>
        ReadAsync<Types.SystemInfo>("/info", cancellation);

    public async Task<Types.SystemVersion> VersionAsync(CancellationToken cancellation) =>
        _lastVersion = _pinnedVersion ?? await ReadAsync<Types.SystemVersion>("/version", cancellation);

    /// <summary>Reads the version once for all later questions about skepd and this user. It is for short operations.</summary>
    public async Task PinVersionAsync(CancellationToken cancellation) => _pinnedVersion = await VersionAsync(cancellation);

    /// <summary>Does <c>docker events</c>. Without <paramref name="until"/>, it goes on for ever.</summary>
    /// <param name="since">Seconds since 1970, like <paramref name="until"/>; null for only new events.</param>
    public async IAsyncEnumerable<Types.EventMessage> EventsAsync(
        Filter[] filters, long? since, long? until, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var times = (since is null ? "" : $"since={since}&") + (until is null ? "" : $"until={until}&");
        using var lines = new StreamReader(await FollowAsync($"/events?{times}{Filter.Query(filters)}", cancellation));
        while (await lines.ReadLineAsync(cancellation) is { } line)
            yield return JsonSerializer.Deserialize(line, GoJson.TypeOf<Types.EventMessage>())!;
    }

    /// <summary>Has the engine check credentials with their registry.</summary>
    public Task LogInAsync(RegistryCredentials credentials, CancellationToken cancellation) =>
        SendAsync("/auth", credentials.Message, cancellation);

    /// <summary>Reads an answer that is sent back later, and so must keep what skep does not know.</summary>
    public Task<JsonNode> GetAsync(string path, CancellationToken cancellation) =>
        ReadAsync(path, async (answer, limit) => JsonNode.Parse(await answer.ReadAsByteArrayAsync(limit))!, cancellation);

    /// <summary>Reads an answer of Docker's API.</summary>
    public Task<T> ReadAsync<T>(string path, CancellationToken cancellation) => ReadAsync(path, GoJson.TypeOf<T>(), cancellation);

    /// <summary>Reads an object of Docker's API; null if there is none.</summary>
    public async Task<T?> FindAsync<T>(string path, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await ReadAsync<T>(path, cancellation);
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            return null;
        }
    }

    /// <summary>Deletes an object, unless it is gone already.</summary>
    public async Task EnsureDeletedAsync(string path, CancellationToken cancellation)
    {
        try
        {
            await DeleteAsync(path, cancellation);
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            // Somebody else was faster.
        }
    }

    /// <summary>Reads a list of Docker's API.</summary>
    /// <param name="filters">Choose among its objects.</param>
    public async Task<IReadOnlyList<T>> ListAsync<T>(string path, CancellationToken cancellation, params Filter[] filters) =>
        [.. await ReadAsync<IEnumerable<T>>(Filter.AddTo(path, filters), cancellation)];

    /// <summary>Reads an answer of another form.</summary>
    public async Task<T> ReadAsync<T>(string path, JsonTypeInfo<T> form, CancellationToken cancellation) =>
        await ReadAsync(path, (answer, limit) => answer.ReadFromJsonAsync(form, limit), cancellation) ?? throw new CommandException(
            $"{_connection.Host} returned an empty response for {path}");

    /// <summary>Reads an answer as it is.</summary>
    public Task<byte[]> ReadBytesAsync(string path, CancellationToken cancellation) => ReadAsync(path, (answer, limit) => answer.ReadAsByteArrayAsync(limit), cancellation);

    public Task PostAsync(string path, CancellationToken cancellation) => CallAsync(HttpMethod.Post, path, body: null, cancellation);

    /// <summary>Sends JSON as it is, and returns the answer; null when it is empty.</summary>
    /// <param name="header">One more header, such as the registry's credentials.</param>
    public async Task<JsonNode?> PostAsync(string path, JsonNode body, CancellationToken cancellation, (string Name, string Value)? header = null)
    {
        ArgumentNullException.ThrowIfNull(body);
        return Parse<JsonNode>(await CallAsync(HttpMethod.Post, path, body.ToJsonString(), cancellation, header));
    }

    /// <summary>Sends an object of Docker's API.</summary>
    /// <param name="header">One more header, such as the registry's credentials.</param>
    public Task SendAsync<T>(string path, T body, CancellationToken cancellation, (string Name, string Value)? header = null) =>
        CallAsync(HttpMethod.Post, path, JsonSerializer.Serialize(body, GoJson.TypeOf<T>()), cancellation, header);

    /// <summary>Sends an object of Docker's API, and reads the answer.</summary>
    public async Task<TAnswer?> AskAsync<T, TAnswer>(string path, T body, CancellationToken cancellation)
        where TAnswer : class =>
        Parse<TAnswer>(await CallAsync(HttpMethod.Post, path, JsonSerializer.Serialize(body, GoJson.TypeOf<T>()), cancellation));

    /// <summary>Asks the manager's engine for the digest that a tag has in its registry.</summary>
    /// <exception cref="CommandException">The registry cannot be reached, or does not have the tag.</exception>
    public async Task<string> ResolveImageAsync(string image, RegistryCredentials? credentials, CancellationToken cancellation)
    {
        var call = new ApiCall(HttpMethod.Get, $"/distribution/{image}/json") { Header = HeaderOf(credentials) };
        var answer = Parse<JsonNode>(await ReadAsync(call, (body, limit) => body.ReadAsStringAsync(limit), cancellation));
        return (string?)(answer as JsonObject)?["Descriptor"]?["digest"]
            ?? throw new CommandException($"{_connection.Host} returned no digest");
    }

    /// <summary>Creates an object, and returns its id.</summary>
    /// <param name="findId">After a lost answer, finds the object; null if this write has not created it.</param>
    public async Task<string> CreateAsync<T>(
        string path, T body, CancellationToken cancellation, (string Name, string Value)? header = null, Func<Task<string?>>? findId = null)
    {
        var call = new ApiCall(HttpMethod.Post, path, JsonSerializer.Serialize(body, GoJson.TypeOf<T>())) { Header = header };
        async Task<string?> FindAnswerAsync() => await findId() is { } found ? new JsonObject { ["ID"] = found }.ToJsonString() : null;
        var answer = await _writer.SendAsync(call, findId is null ? null : FindAnswerAsync, cancellation);
        return Parse<Types.IdResponse>(answer)?.ID is { Length: > 0 } id ? id : throw new CommandException(
            $"{_connection.Host} returned no ID for {path}");
    }

    /// <summary>Sends an update that names the object's version.</summary>
    /// <param name="isDone">After a lost answer, reads whether the update has taken effect.</param>
    internal Task ReplaceAsync(
        string path, JsonNode spec, Func<Task<bool>> isDone, CancellationToken cancellation, (string Name, string Value)? header = null) =>
        _writer.SendAsync(
            new(HttpMethod.Post, path, spec.ToJsonString()) { Header = header }, async () => await isDone() ? "" : null, cancellation);

    /// <summary>Changes the settings of an object. Those that skep does not know stay. If somebody else changes it at the same moment, both changes are made.</summary>
    /// <param name="path">The object, such as /nodes/ID or /swarm.</param>
    /// <param name="query">Further parameters of the update, each with "&amp;" in front.</param>
    /// <param name="header">One more header, such as the registry's credentials.</param>
    public async Task UpdateAsync<TSpec>(string path, Action<TSpec> change, CancellationToken cancellation, string query = "", (string Name, string Value)? header = null)
    {
        for (var tries = 1; ; tries++)
        {
            var found = await GetAsync(path, cancellation);
            var spec = found["Spec"]!;
            var before = spec.DeepClone();
            GoDocument.Edit(spec, change);
            async Task<bool> IsDoneAsync()
            {
                var (made, now) = (new SpecChange(before, spec), (await GetAsync(path, cancellation))["Spec"]);
                // The change may be an increment, which must not be made twice.
                return made.IsIn(now) || (made.IsAbsentFrom(now) ? false : throw new CommandException(
                    $"cannot tell whether {path} was updated: its manager did not answer, and somebody has changed the same settings"));
            }
            try
            {
                await ReplaceAsync($"{path}/update?version={found["Version"]!["Index"]}{query}", spec, IsDoneAsync, cancellation, header);
                return;
            }
            catch (DockerException e) when (tries < MostTries && e.Error == DockerError.OutOfSequence)
            {
                // The next try starts from the new settings.
            }
        }
    }

    /// <summary>Sends a body of any size, such as an image, without a time limit. Returns the answer's text.</summary>
    public async Task<string> UploadAsync(string path, HttpContent body, CancellationToken cancellation)
    {
        using var answer = await ForwardAsync(HttpMethod.Post, path, body, cancellation);
        var text = await answer.Content.ReadAsStringAsync(cancellation);
        return answer.IsSuccessStatusCode ? text : throw Refusal(answer, text);
    }

    public Task DeleteAsync(string path, CancellationToken cancellation) => CallAsync(HttpMethod.Delete, path, body: null, cancellation);

    /// <summary>Whether skepd manages the swarm here, and not the engine.</summary>
    public async Task<bool> IsSkepAsync(CancellationToken cancellation) =>
        await FindSkepdAsync(cancellation) is { } skepd && !skepd.IsManagedByEngine();

    /// <summary>Whether skepd has a part in a cluster here, as a manager or as one that stands by.</summary>
    public async Task<bool> HasPartAsync(CancellationToken cancellation) =>
        (await FindSkepdAsync(cancellation))?.IsManagedBySkepd() == true;

    /// <summary>What skepd says of itself, also while the engine beside it manages a swarm; null if only an engine answers.</summary>
    public async Task<Types.ComponentVersion?> FindSkepdAsync(CancellationToken cancellation) =>
        (await VersionAsync(cancellation)).Skepd();

    /// <summary>Passes on the parts of an answer's body as they arrive.</summary>
    /// <exception cref="CommandException">There is no answer, the manager refuses the request, or the answer ends early.</exception>
    public async Task DownloadAsync(string path, PartWriter write, CancellationToken cancellation)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            await using var body = await FollowAsync(path, cancellation);
            var buffer = new byte[1 << 20];
            while (true)
            {
                silence.CancelAfter(_connection.Timeout);
                var read = await body.ReadAsync(buffer, silence.Token);
                if (read == 0)
                    return;
                write(buffer.AsSpan(0, read));
            }
        }
        catch (HttpIOException e)
        {
            throw new CommandException($"the response from {_connection.Host} was cut short ({e.Message}): try again");
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw _connection.NoAnswer(e);
        }
    }

    /// <summary>Opens an answer that may go on for ever. Only its beginning has a time limit.</summary>
    /// <param name="body">What is posted; null for a GET.</param>
    public Task<Stream> FollowAsync(string path, CancellationToken cancellation, JsonNode? body = null)
    {
        var call = new ApiCall(body is null ? HttpMethod.Get : HttpMethod.Post, path, body?.ToJsonString());
        return _retries.RunAsync(
            () => _connection.SendAsync(call, (answer, limit) => answer.ReadAsStreamAsync(limit), cancellation),
            _ => call is { IsIdempotent: true, IsForOneHost: false }, cancellation);
    }

    /// <summary>Opens a connection in both directions, such as that to a container's standard streams.</summary>
    public Task<Stream> AttachAsync(string path, CancellationToken cancellation, JsonNode? body = null) =>
        _connection.AttachAsync(new(HttpMethod.Post, path, body?.ToJsonString()), cancellation);

    /// <summary>Sends any request once, without a time limit, and returns the answer whatever its status.</summary>
    public Task<HttpResponseMessage> ForwardAsync(HttpMethod method, string path, HttpContent? body, CancellationToken cancellation) =>
        _connection.ForwardAsync(method, path, body, cancellation);

    /// <summary>This connection's role and namespace. Stock managers and those of 0.2.0 do not say them, so there it is an admin's.</summary>
    public async Task<Permit> PermitAsync(CancellationToken cancellation) =>
        (_lastVersion ?? await VersionAsync(cancellation)).Skepd()
            ?.Details?.GetValueOrDefault("Permit") is { } permit ? Permit.Parse(permit) : Permit.All;

    /// <summary>Asks whether this user's role and namespace allow some writes.</summary>
    /// <returns>Null if the managers cannot tell. They then refuse the write itself.</returns>
    public async Task<Types.AdmissionResult?> PreviewAsync(Types.AdmissionRequest request, CancellationToken cancellation)
    {
        try
        {
            return await AskAsync<Types.AdmissionRequest, Types.AdmissionResult>("/skep/admission", request, cancellation);
        }
        catch (DockerException e) when (e.Status is 403 or 404 or 413)
        {
            return null;
        }
    }

    /// <summary>The managers' audit of project isolation and limits. Empty for those of 0.3.0, which lack the route.</summary>
    public async Task<Types.AdmissionResult> AuditAsync(CancellationToken cancellation) =>
        await FindAsync<Types.AdmissionResult>("/skep/admission", cancellation) ?? new();

    /// <summary>Whether this user may run and enter containers on the manager's engine. Some roles may only inspect them.</summary>
    public async Task<bool> MayUseEngineAsync(CancellationToken cancellation)
    {
        try
        {
            await RetryAsync(() => FindAsync<Types.IdResponse>("/exec/none/json", cancellation), cancellation);
            return true;
        }
        catch (DockerException e) when (!RetryPolicy.IsOutage(e))
        {
            return false;
        }
    }

    /// <summary>The namespace in which this connection lives; empty for the whole cluster.</summary>
    public async Task<string> NamespaceAsync(CancellationToken cancellation) => (await FindSkepdAsync(cancellation))?.Details?.GetValueOrDefault("Namespace") ?? "";

    public DockerException Refusal(HttpResponseMessage answer, string text) => _connection.Refusal(answer, text);

    public void Dispose()
    {
        foreach (var owned in _owned)
            owned?.Dispose();
    }

    internal static (string Name, string Value)? HeaderOf(RegistryCredentials? credentials) =>
        credentials is null ? null : ("X-Registry-Auth", credentials.Header);

    private static T? Parse<T>(string text)
        where T : class => ApiConnection.Parse<T>(text);

    private Task<T> ReadAsync<T>(string path, Func<HttpContent, CancellationToken, Task<T>> read, CancellationToken cancellation) =>
        ReadAsync(new ApiCall(HttpMethod.Get, path), read, cancellation);

    private Task<T> ReadAsync<T>(ApiCall call, Func<HttpContent, CancellationToken, Task<T>> read, CancellationToken cancellation) =>
        _retries.RunAsync(() => _connection.SendAsync(call, async (answer, limit) =>
        {
            using (answer)
                return await read(answer, limit);
        }, cancellation), _ => !call.IsForOneHost, cancellation);

    /// <returns>The answer's text.</returns>
    private Task<string> CallAsync(
        HttpMethod method, string path, string? body, CancellationToken cancellation, (string Name, string Value)? header = null) =>
        _writer.SendAsync(new(method, path, body) { Header = header }, findAnswer: null, cancellation);
}
