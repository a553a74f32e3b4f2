using System.Net.Http.Json;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Skep.Client.Objects;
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
/// </remarks>
public sealed class DockerApi : IDisposable
{
    /// <summary>Who manages the swarm, in what skepd says of itself.</summary>
    private const string SwarmManager = "SwarmManager";

    private const int MostTries = 5;

    /// <summary>Each connection over ssh is a session of its own there, and sshd allows ten (MaxSessions).</summary>
    private const int MostSessions = 8;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Stands in requests whose way is not known by a name.</summary>
    private static readonly Uri Local = new("http://docker");

    private readonly HttpClient _client;
    private readonly HttpClient _uploads;
    private readonly string _host;
    private readonly Ssh? _ssh;
    private readonly AsyncLocal<ReadRetry?> _retry = new();
    private Func<DockerEndpoint>? _endpoint;
    private Types.SystemVersion? _pinnedVersion;
    private Types.SystemVersion? _lastVersion;

    private DockerApi(HttpMessageHandler connections, string host, Uri? address = null, Ssh? ssh = null,
        Dictionary<string, string>? headers = null, TimeSpan? timeout = null)
    {
        var handler = new VersionNegotiation(headers is { Count: > 0 } ? new CallerHeaders(headers, connections) : connections);
        _client = new HttpClient(handler) { BaseAddress = address ?? Local, Timeout = timeout ?? Timeout };
        _uploads = new HttpClient(handler, disposeHandler: false) { BaseAddress = _client.BaseAddress, Timeout = System.Threading.Timeout.InfiniteTimeSpan };
        _host = host;
        _ssh = ssh;
    }

    /// <summary>Where requests go now, whatever the Docker context says meanwhile; null for a connection without an address.</summary>
    public DockerEndpoint? Endpoint => _endpoint?.Invoke();

    public ServiceClient Services => new(this);

    public ObjectReader<Types.Task> Tasks => new(this, "/tasks");

    public NodeClient Nodes => new(this);

    public TokenClient Tokens => new(this);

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
    /// <exception cref="CommandException">The address has an unknown form.</exception>
    public static DockerApi Connect(string? host, Ssh? connections = null, Permit? permit = null, string? space = null)
    {
        var headers = permit is null ? CallerHeaders.OfUser() : CallerHeaders.Of(permit);
        if (space is "")
            headers.Remove(Permit.NamespaceHeader);
        else if (space is not null)
            headers[Permit.NamespaceHeader] = space;
        var endpoint = DockerEndpoint.Find(host);
        var managers = endpoint.Managers();
        var ssh = connections ?? (managers.Any(manager => manager.StartsWith("ssh://", StringComparison.Ordinal)) ? new Ssh() : null);
        var own = connections is null ? ssh : null;
        if (managers.Count == 1)
        {
            var (address, handler) = ConnectionsTo(endpoint, ssh);
            return new DockerApi(handler, endpoint.Address, address, own, headers) { _endpoint = () => endpoint };
        }
        var endpoints = managers.Select(manager => endpoint with { Address = manager }).ToList();
        var any = new AnyManager([.. endpoints.Select(one => ConnectionsTo(one, ssh))], (former, found) =>
        {
            Console.Error.WriteLine(
                $"skep: {managers[former]} is not responding as a manager, or reaches no leader. "
                + $"Switched skep and docker to {managers[found]}");
            endpoint.Lead([managers[found], .. managers.Where((_, index) => index != found)]);
        }, TimeProvider.System);
        return new DockerApi(any, endpoint.Address, ssh: own, headers: headers) { _endpoint = () => endpoints[any.Current] };
    }

    /// <summary>Where requests to an endpoint go, and the connections that lead there.</summary>
    private static (Uri Address, HttpMessageHandler Connections) ConnectionsTo(DockerEndpoint endpoint, Ssh? ssh)
    {
        var (address, tls) = endpoint;
        var parts = address.Split("://", 2);
        switch (parts[0])
        {
            case "unix" when parts.Length == 2:
                return (Local, Over(cancellation => SocketStream.OpenAsync(new UnixDomainSocketEndPoint(parts[1]), cancellation)));
            case "tcp" when Uri.TryCreate($"{(tls is null ? "http" : "https")}://{parts[1]}", UriKind.Absolute, out var uri):
                return (uri, tls is null ? new SocketsHttpHandler() : DockerTls.Handler(tls, endpoint.TrustsAnybody));
            case "ssh" when parts.Length == 2:
                var path = parts[1].IndexOf('/', StringComparison.Ordinal);
                var target = SshTarget.Parse(path < 0 ? parts[1] : parts[1][..path]);
                return (Local, Over(_ => ValueTask.FromResult(path < 0 ? ssh!.OpenDocker(target) : ssh!.OpenSocket(target, parts[1][path..]))));
            default:
                throw new CommandException(
                    $"invalid Docker host '{address}': use unix://PATH, tcp://HOST:PORT or ssh://USER@HOST with -H or "
                    + "DOCKER_HOST");
        }
    }

    /// <summary>The API behind a unix socket of another host.</summary>
    public static DockerApi Connect(Ssh ssh, SshTarget target, string socket) => new(Over(_ => ValueTask.FromResult(ssh.OpenSocket(target, socket)), MostSessions), $"{target}:{socket}");

    /// <summary>The API behind a handler, such as a manager in a simulation.</summary>
    /// <remarks>Timeouts are left to the handler, because a simulation must not depend on the real clock.</remarks>
    /// <param name="name">Stands for it in messages.</param>
    public static DockerApi Connect(HttpMessageHandler handler, string name) =>
        new(handler, name, timeout: System.Threading.Timeout.InfiniteTimeSpan);

    /// <summary>Applies to the reads of the calling async method, and of all that it calls. Writes are never repeated.</summary>
    /// <param name="retry">Null for none.</param>
    public void RetryReads(ReadRetry? retry) => _retry.Value = retry;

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
            $"{_host} returned an empty response for {path}");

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
        var answer = Parse<JsonNode>(
            await CallAsync(HttpMethod.Get, $"/distribution/{image}/json", body: null, cancellation, HeaderOf(credentials)));
        return (string?)(answer as JsonObject)?["Descriptor"]?["digest"]
            ?? throw new CommandException($"{_host} returned no digest");
    }

    /// <summary>Creates an object, and returns its id.</summary>
    public async Task<string> CreateAsync<T>(
        string path, T body, CancellationToken cancellation, (string Name, string Value)? header = null)
    {
        var json = JsonSerializer.Serialize(body, GoJson.TypeOf<T>());
        var answer = await CallAsync(HttpMethod.Post, path, json, cancellation, header);
        return Parse<Types.IdResponse>(answer)?.ID is { Length: > 0 } id ? id : throw new CommandException(
            $"{_host} returned no ID for {path}");
    }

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
            GoDocument.Edit(spec, change);
            try
            {
                await PostAsync($"{path}/update?version={found["Version"]!["Index"]}{query}", spec, cancellation, header);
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
        await FindSkepdAsync(cancellation) is { } skepd && skepd.Details?.GetValueOrDefault(SwarmManager) != "engine";

    /// <summary>Whether skepd has a part in a cluster here, as a manager or as one that stands by.</summary>
    public async Task<bool> HasPartAsync(CancellationToken cancellation) =>
        (await FindSkepdAsync(cancellation))?.Details?.GetValueOrDefault(SwarmManager) == "skepd";

    /// <summary>What skepd says of itself, also while the engine beside it manages a swarm; null if only an engine answers.</summary>
    public async Task<Types.ComponentVersion?> FindSkepdAsync(CancellationToken cancellation) =>
        (await VersionAsync(cancellation)).Components?.Find(component => component.Name == "Skep");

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
                silence.CancelAfter(_client.Timeout);
                var read = await body.ReadAsync(buffer, silence.Token);
                if (read == 0)
                    return;
                write(buffer.AsSpan(0, read));
            }
        }
        catch (HttpIOException e)
        {
            throw new CommandException($"the response from {_host} was cut short ({e.Message}): try again");
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            throw NoAnswer(e);
        }
    }

    /// <summary>Opens an answer that may go on for ever. Only its beginning has a time limit.</summary>
    /// <param name="body">What is posted; null for a GET.</param>
    public async Task<Stream> FollowAsync(string path, CancellationToken cancellation, JsonNode? body = null)
    {
        using var request = RequestOf(body is null ? HttpMethod.Get : HttpMethod.Post, path, body?.ToJsonString());
        var answer = await AnswerAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        return await answer.ReadAsStreamAsync(cancellation);
    }

    /// <summary>Opens a connection in both directions, such as that to a container's standard streams.</summary>
    public async Task<Stream> AttachAsync(string path, CancellationToken cancellation, JsonNode? body = null)
    {
        try
        {
            using var request = RequestOf(HttpMethod.Post, path, body?.ToJsonString());
            request.Headers.Connection.Add("Upgrade");
            request.Headers.Upgrade.Add(new("tcp"));
            var answer = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
            if (answer.StatusCode == System.Net.HttpStatusCode.SwitchingProtocols)
                return await answer.Content.ReadAsStreamAsync(cancellation);
            using (answer)
                throw Refusal(answer, await answer.Content.ReadAsStringAsync(cancellation));
        }
        catch (HttpRequestException e)
        {
            throw NoAnswer(e);
        }
    }

    /// <summary>Sends any request without a time limit, and returns the answer whatever its status.</summary>
    public async Task<HttpResponseMessage> ForwardAsync(HttpMethod method, string path, HttpContent? body, CancellationToken cancellation)
    {
        try
        {
            using var request = new HttpRequestMessage(method, path) { Content = body };
            return await _uploads.SendAsync(request, cancellation);
        }
        catch (HttpRequestException e)
        {
            throw NoAnswer(e);
        }
    }

    /// <summary>This connection's role and namespace. Stock managers and those of 0.2.0 do not say them, so there it is an admin's.</summary>
    public async Task<Permit> PermitAsync(CancellationToken cancellation) =>
        (_lastVersion ?? await VersionAsync(cancellation)).Components?.Find(component => component.Name == "Skep")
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

    /// <summary>The managers' audit of project isolation. Empty for those of 0.3.0, which lack the route.</summary>
    public async Task<Dictionary<string, string>> RefusalsAsync(CancellationToken cancellation) =>
        (await FindAsync<Types.AdmissionResult>("/skep/admission", cancellation))?.Refusals ?? [];

    /// <summary>Whether this user may run and enter containers on the manager's engine. Some roles may only inspect them.</summary>
    public async Task<bool> MayUseEngineAsync(CancellationToken cancellation)
    {
        try
        {
            await FindAsync<Types.IdResponse>("/exec/none/json", cancellation);
            return true;
        }
        catch (DockerException)
        {
            return false;
        }
    }

    /// <summary>The namespace in which this connection lives; empty for the whole cluster.</summary>
    public async Task<string> NamespaceAsync(CancellationToken cancellation) => (await FindSkepdAsync(cancellation))?.Details?.GetValueOrDefault("Namespace") ?? "";

    public void Dispose()
    {
        _uploads.Dispose();
        _client.Dispose();
        _ssh?.Dispose();
    }

    internal static (string Name, string Value)? HeaderOf(RegistryCredentials? credentials) =>
        credentials is null ? null : ("X-Registry-Auth", credentials.Header);

    private Task<T> ReadAsync<T>(string path, Func<HttpContent, CancellationToken, Task<T>> read, CancellationToken cancellation) =>
        _retry.Value?.RunAsync(() => ReadOnceAsync(path, read, cancellation), cancellation) ?? ReadOnceAsync(path, read, cancellation);

    private async Task<T> ReadOnceAsync<T>(string path, Func<HttpContent, CancellationToken, Task<T>> read, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(_client.Timeout);
        try
        {
            using var request = RequestOf(HttpMethod.Get, path, json: null);
            using var answer = await AnswerAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            return await read(answer, limit.Token);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw NoAnswer(e);
        }
    }

    private static HttpRequestMessage RequestOf(HttpMethod method, string path, string? json) =>
        new(method, path) { Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json") };

    /// <summary>Returns the answer's content, unless the request is refused.</summary>
    /// <param name="until">Whether it waits for the answer's head, or for all of it.</param>
    private async Task<HttpContent> AnswerAsync(HttpRequestMessage request, HttpCompletionOption until, CancellationToken cancellation)
    {
        try
        {
            var answer = await _client.SendAsync(request, until, cancellation);
            if (answer.IsSuccessStatusCode)
                return answer.Content;
            using (answer)
                throw Refusal(answer, await answer.Content.ReadAsStringAsync(cancellation));
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            throw NoAnswer(e);
        }
    }

    /// <returns>The answer's text.</returns>
    private async Task<string> CallAsync(HttpMethod method, string path, string? body, CancellationToken cancellation, (string Name, string Value)? header = null)
    {
        using var request = RequestOf(method, path, body);
        if (header is var (name, value))
            request.Headers.Add(name, value);
        using var answer = await AnswerAsync(request, HttpCompletionOption.ResponseContentRead, cancellation);
        return await answer.ReadAsStringAsync(cancellation);
    }

    private CommandException NoAnswer(Exception failure)
    {
        for (var cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (cause is SshException ssh)
                return ssh;
        }
        // For a missing socket file, .NET reports "Cannot assign requested address".
        var reason = failure.GetBaseException() switch
        {
            _ when failure is OperationCanceledException => "the request timed out",
            SocketException { SocketErrorCode: SocketError.AddressNotAvailable } when _host.StartsWith("unix://", StringComparison.Ordinal) =>
                "no such socket",
            _ when _host.StartsWith("tcp://", StringComparison.Ordinal) && WasCutOff(failure) =>
                $"{failure.GetBaseException().Message.TrimEnd('.')}; with TLS, your certificate may have expired or been revoked",
            SocketException socket => new SocketException((int)socket.SocketErrorCode).Message,
            _ => failure.Message,
        };
        return new DockerConnectionException(
            $"cannot connect to a manager at {_host} ({reason}). Check that it is running, and that -H, DOCKER_HOST or "
            + "the Docker context points to it",
            isRefused: failure.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused });
    }

    private static bool WasCutOff(Exception? failure) =>
        failure is System.Security.Authentication.AuthenticationException or IOException || (failure is not null && WasCutOff(failure.InnerException));

    public DockerException Refusal(HttpResponseMessage answer, string text) =>
        new((int)answer.StatusCode, Parse<Types.ErrorResponse>(text)?.Message is { Length: > 0 } message
            ? CommandException.WithoutRpcPrefix(message)
            : $"{_host} returned HTTP {(int)answer.StatusCode} without a Docker error message. "
                + "Check that the address is a manager's, and any proxy in between");

    /// <returns>Null if the text has another form.</returns>
    private static T? Parse<T>(string text)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(text, GoJson.TypeOf<T>());
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static SocketsHttpHandler Over(Func<CancellationToken, ValueTask<Stream>> connect, int mostConnections = int.MaxValue) =>
        new() { ConnectCallback = (_, cancellation) => connect(cancellation), MaxConnectionsPerServer = mostConnections };
}
