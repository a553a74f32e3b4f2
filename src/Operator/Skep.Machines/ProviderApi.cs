using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Skep.Machines;

/// <summary>The provider will not do it, however often it is asked.</summary>
internal sealed class RefusalException(HttpStatusCode status, string message) : CommandException(message)
{
    public HttpStatusCode Status { get; } = status;
}

/// <summary>Calls a provider's API with a token. It keeps to the API's rate, and repeats what may be repeated.</summary>
internal abstract class ProviderApi : IDisposable
{
    private const int CallsAtOnce = 8;
    private const int MostTries = 6;
    private const int MostBytes = 16 << 20;
    private const int MostLetters = 300;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LongestRest = TimeSpan.FromMinutes(5);

    private readonly string _provider;
    private readonly HttpClient _client;
    private readonly TimeSpan _pause;
    private readonly SemaphoreSlim _places = new(CallsAtOnce);

    /// <summary>In ticks of universal time: the API takes no calls before. All calls rest together, or each of them would run into the limit again.</summary>
    private long _restsUntil;

    /// <param name="handler">Answers instead of the network; null for the network.</param>
    /// <param name="pause">The first wait before a call is repeated. Each further one is twice as long.</param>
    protected ProviderApi(string provider, string url, string token, HttpMessageHandler? handler, TimeSpan pause)
    {
        if (!Uri.TryCreate(url.TrimEnd('/') + "/", UriKind.Absolute, out var address) || (address.Scheme != Uri.UriSchemeHttps && !(address.Scheme == Uri.UriSchemeHttp && address.IsLoopback)))
            throw new CommandException(
                $"invalid {provider} API URL '{url}': it must begin with https://, or with http:// for this machine");
        if (token.Any(letter => letter is <= ' ' or > '~'))
            throw new CommandException("the access token contains invalid characters. Copy it again");
        // A redirect could lead the token elsewhere.
        _client = new HttpClient(handler ?? new SocketsHttpHandler { AllowAutoRedirect = false }) { BaseAddress = address, Timeout = Timeout, MaxResponseContentBufferSize = MostBytes };
        _client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        _client.DefaultRequestHeaders.UserAgent.Add(new ProductInfoHeaderValue("skep", null));
        (_provider, _pause) = (provider, pause);
    }

    /// <exception cref="CommandException">There is no answer after many tries, or a refusal.</exception>
    public Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation) => RepeatAsync(async () => Read(await SendAsync(HttpMethod.Get, path, null, cancellation), type), cancellation);

    /// <summary>Returns also when it is gone already.</summary>
    /// <exception cref="CommandException">There is no answer after many tries, or a refusal.</exception>
    public Task DeleteAsync(string path, CancellationToken cancellation) => RepeatAsync(async () =>
    {
        try
        {
            return await SendAsync(HttpMethod.Delete, path, null, cancellation);
        }
        catch (RefusalException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return "";
        }
    }, cancellation);

    /// <exception cref="LostAnswerException">It may have been done or not: the caller must look.</exception>
    /// <exception cref="RefusalException">It was not done.</exception>
    public async Task<T> PostAsync<T>(string path, JsonObject body, JsonTypeInfo<T> type, CancellationToken cancellation) => Read(await SendAsync(HttpMethod.Post, path, body, cancellation), type);

    public void Dispose()
    {
        _client.Dispose();
        _places.Dispose();
    }

    /// <summary>The reason in the answer to a call that failed.</summary>
    /// <exception cref="JsonException">The answer has another form.</exception>
    protected abstract string? MessageIn(string content);

    /// <summary>What the user is told of it.</summary>
    protected abstract string Explain(HttpStatusCode status, string said);

    private async Task<T> RepeatAsync<T>(Func<Task<T>> call, CancellationToken cancellation)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                return await call();
            }
            catch (LostAnswerException) when (tries < MostTries)
            {
                await Task.Delay(_pause * (1 << (tries - 1)) * (0.5 + Random.Shared.NextDouble()), cancellation);
            }
        }
    }

    /// <summary>One call, as soon as the API's rate allows it. A call over the rate has done nothing, so it can be repeated whatever it is.</summary>
    private async Task<string> SendAsync(HttpMethod method, string path, JsonObject? body, CancellationToken cancellation)
    {
        await _places.WaitAsync(cancellation);
        try
        {
            while (true)
            {
                while (Interlocked.Read(ref _restsUntil) - DateTimeOffset.UtcNow.Ticks is > 0 and var rest)
                    await Task.Delay(TimeSpan.FromTicks(rest) + TimeSpan.FromMilliseconds(1), cancellation);
                using var request = new HttpRequestMessage(method, path);
                if (body is not null)
                    request.Content = new StringContent(body.ToJsonString(), new MediaTypeHeaderValue("application/json"));
                using var answer = await _client.SendAsync(request, cancellation);
                if (answer.StatusCode != HttpStatusCode.TooManyRequests)
                    return await ContentAsync(answer, cancellation);
                Rest(answer.Headers);
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException || (e is TaskCanceledException && !cancellation.IsCancellationRequested))
        {
            throw new LostAnswerException(
                $"cannot reach {_provider} at {_client.BaseAddress}: "
                + $"{(e is TaskCanceledException ? $"timed out after {Timeout.TotalSeconds} s" : e.Message)}");
        }
        finally
        {
            _places.Release();
        }
    }

    private void Rest(HttpResponseHeaders headers)
    {
        var now = DateTimeOffset.UtcNow;
        var until =
            headers.RetryAfter?.Delta is { } delta ? now + delta
            : headers.TryGetValues("ratelimit-reset", out var values) && long.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var second) && second < DateTimeOffset.MaxValue.ToUnixTimeSeconds() ? DateTimeOffset.FromUnixTimeSeconds(second)
            : now + _pause;
        if (until - now > LongestRest)
            throw new CommandException(
                $"{_provider}'s hourly rate limit for this token is reached. Run the command again after "
                + $"{until.ToLocalTime():HH:mm}");
        Interlocked.Exchange(ref _restsUntil, (until > now ? until : now + _pause).UtcTicks);
    }

    private async Task<string> ContentAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        var content = await answer.Content.ReadAsStringAsync(cancellation);
        if (answer.IsSuccessStatusCode)
            return content;
        var message = Explain(answer.StatusCode, ReasonIn(content));
        throw answer.StatusCode >= HttpStatusCode.InternalServerError ? new LostAnswerException(message) : new RefusalException(answer.StatusCode, message);
    }

    private string ReasonIn(string content)
    {
        try
        {
            var message = MessageIn(content) ?? "";
            return new string([.. message.Take(MostLetters).Select(letter => char.IsControl(letter) ? ' ' : letter)]);
        }
        catch (JsonException)
        {
            return "no reason given";
        }
    }

    private T Read<T>(string content, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(content, type) ?? throw new JsonException("null");
        }
        catch (JsonException e)
        {
            throw new LostAnswerException(
                $"unexpected response from {_client.BaseAddress} ({e.Message}). Check the URL of the {_provider} API");
        }
    }
}
