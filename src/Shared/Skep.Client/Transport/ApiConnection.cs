using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Skep.Docker.Json;

namespace Skep.Client.Transport;

/// <summary>Sends each request once, and turns its failure into an exception that says whether it may have taken effect.</summary>
internal sealed class ApiConnection : IDisposable
{
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    private readonly IReadOnlyList<ManagerHandler> _managers;
    private readonly IReadOnlyList<string> _names;
    private readonly Dictionary<string, string> _headers;
    private readonly AnyManager? _any;
    private readonly HttpMessageInvoker _http;

    /// <param name="names">The managers' addresses, for messages.</param>
    /// <param name="headers">See <see cref="CallerHeaders"/>.</param>
    /// <param name="switched">Gets the places of the former and the new manager.</param>
    public ApiConnection(
        IReadOnlyList<ManagerHandler> managers, IReadOnlyList<string> names, Dictionary<string, string> headers,
        TimeProvider clock, Action<int, int> switched)
    {
        (_managers, _names, _headers, Clock) = (managers, names, headers, clock);
        _any = managers.Count > 1 ? new AnyManager(managers, switched, clock) : null;
        var handler = _any ?? (HttpMessageHandler)managers[0];
        _http = new(new VersionNegotiation(headers.Count > 0 ? new CallerHeaders(headers, handler) : handler));
    }

    /// <summary>For one request.</summary>
    public TimeSpan Timeout { get; init; } = DefaultTimeout;

    /// <summary>The place of the manager in use.</summary>
    public int Current => _any?.Current ?? 0;

    public string Host => _names[Current];

    public bool HasOtherManagers => _any is not null;

    /// <inheritdoc cref="ManagerHandler.HasBeenManager"/>
    public bool HasMetManager => _managers.Any(manager => manager.HasBeenManager);

    private TimeProvider Clock { get; }

    private CancellationToken Lost { get; init; }

    /// <summary>It shares their connections, so it need not be disposed.</summary>
    public static ApiConnection ToAny(IReadOnlyList<ApiConnection> all, TimeProvider clock) =>
        new([.. all.SelectMany(one => one._managers)], [.. all.SelectMany(one => one._names)], all[0]._headers, clock, (_, _) => { })
        {
            Timeout = all[0].Timeout,
        };

    /// <summary>The same connections, but only to the manager in use. The result must not be disposed.</summary>
    public ApiConnection ToCurrentManager(CancellationToken lost)
    {
        var current = Current;
        return _any is null ? this
            : new([_managers[current]], [_names[current]], _headers, Clock, (_, _) => { }) { Timeout = Timeout, Lost = lost };
    }

    /// <param name="read">Gets the body of a successful answer, and disposes it or passes it on. The timeout covers this too.</param>
    public async Task<T> SendAsync<T>(ApiCall call, Func<HttpContent, CancellationToken, Task<T>> read, CancellationToken cancellation)
    {
        using var request = call.ToRequest(ManagerHandler.Local);
        return await ExchangeAsync(request, Timeout, async (answer, limit) =>
            await read(answer.IsSuccessStatusCode ? answer.Content : throw await RefusalAsync(answer, limit), limit), cancellation);
    }

    public async Task<Stream> AttachAsync(ApiCall call, CancellationToken cancellation)
    {
        using var request = call.ToRequest(ManagerHandler.Local);
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.Add(new("tcp"));
        return await ExchangeAsync(request, Timeout, async (answer, limit) => answer.StatusCode == HttpStatusCode.SwitchingProtocols
            ? await answer.Content.ReadAsStreamAsync(limit)
            : throw await RefusalAsync(answer, limit), cancellation);
    }

    /// <summary>Has no timeout, and returns the whole answer whatever its status.</summary>
    public async Task<HttpResponseMessage> ForwardAsync(HttpMethod method, string path, HttpContent? body, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, new Uri(ManagerHandler.Local, path)) { Content = body };
        return await ExchangeAsync(request, System.Threading.Timeout.InfiniteTimeSpan, async (answer, limit) =>
        {
            if (method != HttpMethod.Head)
                await answer.Content.LoadIntoBufferAsync(limit);
            return answer;
        }, cancellation);
    }

    public DockerException Refusal(HttpResponseMessage answer, string text)
    {
        var status = (int)answer.StatusCode;
        return Parse<Types.ErrorResponse>(text)?.Message is { Length: > 0 } message
            ? new(status, message)
            : new(status, $"{Host} returned HTTP {status} without a Docker error message. "
                + "Check that the address is a manager's, and any proxy in between")
            {
                // A load balancer says so when it loses its manager.
                Error = status is 502 or 503 or 504 ? DockerError.Interrupted : DockerError.Other,
            };
    }

    public CommandException NoAnswer(Exception failure)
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
            SocketException { SocketErrorCode: SocketError.AddressNotAvailable }
                when Host.StartsWith("unix://", StringComparison.Ordinal) => "no such socket",
            _ when Host.StartsWith("tcp://", StringComparison.Ordinal) && !HasMetManager && WasCutOff(failure) =>
                $"{failure.GetBaseException().Message.TrimEnd('.')}; with TLS, your certificate may have expired or been revoked, "
                + "or the cluster's CA was rotated. An admin can issue a new one with skep access grant",
            SocketException socket => new SocketException((int)socket.SocketErrorCode).Message,
            IOException => "the connection was closed",
            _ => failure.Message,
        };
        return new DockerConnectionException(
            $"cannot connect to a manager at {Host} ({reason}). Check that it is running, and that -H, DOCKER_HOST or "
            + "the Docker context points to it",
            isRefused: failure.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            IsUnsent = failure is HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                    or HttpRequestError.SecureConnectionError,
            },
        };
    }

    public void Dispose() => _http.Dispose();

    /// <returns>Null if the text has another form.</returns>
    public static T? Parse<T>(string text)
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

    private static bool WasCutOff(Exception? failure) =>
        failure is System.Security.Authentication.AuthenticationException or IOException
        || (failure is not null && WasCutOff(failure.InnerException));

    private async Task<T> ExchangeAsync<T>(
        HttpRequestMessage request, TimeSpan timeout, Func<HttpResponseMessage, CancellationToken, Task<T>> read,
        CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(timeout, Clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token, Lost);
        try
        {
            return await read(await _http.SendAsync(request, limit.Token), limit.Token);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            throw NoAnswer(e);
        }
        catch (JsonException e)
        {
            throw new CommandException($"{Host} returned invalid JSON ({e.Message}). Check that the address is a manager's");
        }
    }

    private async Task<DockerException> RefusalAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        using (answer)
            return Refusal(answer, await answer.Content.ReadAsStringAsync(cancellation));
    }
}
