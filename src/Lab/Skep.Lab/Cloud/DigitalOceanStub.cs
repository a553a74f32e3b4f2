using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Skep.Lab.Cloud;

/// <summary>
/// A stub of DigitalOcean's API v2, written from its public description: what `skep` needs of droplets, their actions and sizes. It fails, limits and lags as the real one does.
/// </summary>
public sealed class DigitalOceanStub : IAsyncDisposable
{
    private const int MostBytes = 1 << 20;
    private const int MostNames = 10;
    private const int UsualPage = 20;
    private const int LargestPage = 200;
    private const int PortTries = 100;

    /// <summary>In place of a status.</summary>
    private const int BrokenConnection = 0;

    private static readonly string[] Regions = ["ams3", "blr1", "fra1", "lon1", "nyc1", "nyc2", "nyc3", "sfo2", "sfo3", "sgp1", "syd1", "tor1"];
    private static readonly string[] Images = ["debian-13-x64", "ubuntu-22-04-x64", "ubuntu-24-04-x64"];

    private readonly CloudOptions _options;
    private readonly string _token;
    private readonly DropletPark _park;
    private readonly HttpListener _listener;
    private readonly Task _serving;
    private readonly Lock _gate = new();
    private readonly Random _random;
    private readonly Queue<DateTimeOffset> _calls = new();
    private int _callsUnderWay;

    /// <param name="token">The only access token that it takes.</param>
    /// <param name="port">On 127.0.0.1; 0 for any that is free.</param>
    public DigitalOceanStub(CloudOptions options, ICloudHost host, string token, int port = 0)
    {
        ArgumentNullException.ThrowIfNull(options);
        _options = options;
        _token = token;
        _random = new Random(options.Seed);
        _park = new DropletPark(options, host);
        (_listener, Url) = Listen(port);
        _serving = ServeAsync();
    }

    /// <summary>For DIGITALOCEAN_API_URL.</summary>
    public Uri Url { get; }

    /// <summary>All machines that exist at this moment, whatever lists show, with their states.</summary>
    public IReadOnlyList<(CloudMachine Machine, string Status)> Machines => _park.Now;

    /// <summary>How many calls it has not answered yet. Those whose callers have gone count too.</summary>
    public int CallsUnderWay => Volatile.Read(ref _callsUnderWay);

    /// <summary>Ends the machines too.</summary>
    public async ValueTask DisposeAsync()
    {
        _listener.Close();
        await _serving;
        await _park.DisposeAsync();
    }

    /// <summary>The listener takes no port 0, so it has to try.</summary>
    private static (HttpListener Listener, Uri Url) Listen(int port)
    {
        for (var tries = 1; ; tries++)
        {
            var url = new Uri($"http://127.0.0.1:{(port == 0 ? Random.Shared.Next(10_000, 30_000) : port)}/");
            var listener = new HttpListener { Prefixes = { url.ToString() } };
            try
            {
                listener.Start();
                return (listener, url);
            }
            catch (HttpListenerException) when (port == 0 && tries < PortTries)
            {
                listener.Close();
            }
            catch (HttpListenerException e)
            {
                throw new CommandException($"no API at {url}: {e.Message}");
            }
        }
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            try
            {
                _ = AnswerAsync(await _listener.GetContextAsync());
            }
            catch (Exception e) when (e is ObjectDisposedException
                || (e is HttpListenerException or InvalidOperationException && !_listener.IsListening))
            {
                return;
            }
        }
    }

    private async Task AnswerAsync(HttpListenerContext context)
    {
        var response = context.Response;
        Interlocked.Increment(ref _callsUnderWay);
        try
        {
            var (status, body) = await JudgeAsync(context);
            if (status == BrokenConnection)
            {
                await BreakAsync(response);
                return;
            }
            response.StatusCode = status;
            if (body is not null)
            {
                response.ContentType = "application/json; charset=utf-8";
                await response.OutputStream.WriteAsync(JsonSerializer.SerializeToUtf8Bytes(body, CloudJson.Default.JsonObject));
            }
            response.Close();
        }
        catch (Exception e) when (e is HttpListenerException or IOException or ObjectDisposedException)
        {
            // The client has gone.
            response.Abort();
        }
        finally
        {
            Interlocked.Decrement(ref _callsUnderWay);
        }
    }

    /// <summary>What every call goes through: the token, the rate, and bad luck.</summary>
    private async Task<(int Status, JsonObject? Body)> JudgeAsync(HttpListenerContext context)
    {
        if (context.Request.Headers["Authorization"] != $"Bearer {_token}")
            return Error(401, "unauthorized", "Unable to authenticate you");
        if (!IsWithinRate(context.Response.Headers))
            return Error(429, "too_many_requests", "API rate limit exceeded.");
        var luck = Luck();
        if (luck < _options.Failures / 2)
            return Fail(luck);
        var answer = await DoAsync(context.Request);
        return luck < _options.Failures ? Fail(luck) : answer;
    }

    /// <summary>The listener ends every answer properly, also one that is aborted, unless the answer is longer than what was written of it.</summary>
    private static async Task BreakAsync(HttpListenerResponse response)
    {
        response.StatusCode = 200;
        response.ContentLength64 = 2;
        await response.OutputStream.WriteAsync("{"u8.ToArray());
        response.Abort();
    }

    private double Luck()
    {
        lock (_gate)
            return _random.NextDouble();
    }

    /// <summary>Every third failure is a connection that breaks.</summary>
    private (int Status, JsonObject? Body) Fail(double luck) => ((int)(luck / _options.Failures * 1000) % 3) switch
    {
        0 => (BrokenConnection, null),
        1 => Error(500, "server_error", "Unexpected server-side error"),
        _ => (503, null),
    };

    private bool IsWithinRate(WebHeaderCollection headers)
    {
        lock (_gate)
        {
            var now = DateTimeOffset.UtcNow;
            while (_calls.TryPeek(out var oldest) && now - oldest > TimeSpan.FromSeconds(1))
                _calls.Dequeue();
            var isWithin = _calls.Count < _options.CallsPerSecond;
            if (isWithin)
                _calls.Enqueue(now);
            else
                headers["retry-after"] = "1";
            headers["ratelimit-limit"] = $"{_options.CallsPerSecond}";
            headers["ratelimit-remaining"] = $"{_options.CallsPerSecond - _calls.Count}";
            headers["ratelimit-reset"] = $"{now.ToUnixTimeSeconds() + 1}";
            return isWithin;
        }
    }

    private async Task<(int Status, JsonObject? Body)> DoAsync(HttpListenerRequest request)
    {
        var path = request.Url!.AbsolutePath.Trim('/').Split('/');
        var id = path.Length > 2 && long.TryParse(path[2], NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
        try
        {
            return (request.HttpMethod, path) switch
            {
                ("GET", ["v2", "droplets"]) => Page(request, "droplets", _park.List(request.QueryString["tag_name"])),
                ("POST", ["v2", "droplets"]) => Create(await BodyAsync(request)),
                ("GET", ["v2", "droplets", _]) => _park.Find(id) is { } droplet ? (200, new JsonObject { ["droplet"] = droplet }) : NotFound(),
                ("DELETE", ["v2", "droplets", _]) => _park.Destroy(id) switch { true => (204, null), false => NotFound(), null => Unprocessable("Droplet already has a pending event.") },
                ("POST", ["v2", "droplets", _, "actions"]) => Act(id, await BodyAsync(request)),
                ("GET", ["v2", "actions", _]) => _park.FindAction(id) is { } action ? (200, new JsonObject { ["action"] = action }) : NotFound(),
                ("GET", ["v2", "sizes"]) => Page(request, "sizes", [.. DropletPark.Sizes.Select(size => new JsonObject { ["slug"] = size.Key, ["price_hourly"] = size.Value, ["available"] = true })]),
                _ => NotFound(),
            };
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException)
        {
            return Error(400, "bad_request", "The request is not what the API takes.");
        }
    }

    private (int Status, JsonObject? Body) Create(JsonObject order)
    {
        var names = (order["names"] as JsonArray ?? [order["name"]!.DeepClone()]).Select(name => name!.GetValue<string>()).ToList();
        var tags = (order["tags"] as JsonArray ?? []).Select(tag => tag!.GetValue<string>()).ToList();
        var region = $"{order["region"]}";
        var size = $"{order["size"]}";
        var image = $"{order["image"]}";
        if (names.Count > MostNames)
            return Unprocessable("You can only create up to 10 droplets at once.");
        if (!Regions.Contains(region))
            return Unprocessable("You specified an invalid region for Droplet creation.");
        if (!DropletPark.Sizes.ContainsKey(size))
            return Unprocessable("You specified an invalid size for Droplet creation.");
        if (!Images.Contains(image) && !long.TryParse(image, out _))
            return Unprocessable("You specified an invalid image for Droplet creation.");
        return _park.Create(names, region, size, image, tags) is { } made
            ? (202, new JsonObject { ["droplets"] = new JsonArray([.. made]), ["links"] = new JsonObject { ["actions"] = new JsonArray() } })
            : Unprocessable("creating this/these droplet(s) will exceed your droplet limit");
    }

    private (int Status, JsonObject? Body) Act(long id, JsonObject order)
    {
        if (_park.Find(id) is null)
            return NotFound();
        var (action, refusal) = _park.Act(id, $"{order["type"]}", order["size"]?.GetValue<string>(), isIgnored: Luck() < _options.Failures);
        return action is null ? Unprocessable(refusal!) : (201, new JsonObject { ["action"] = action });
    }

    private (int Status, JsonObject? Body) Page(HttpListenerRequest request, string key, IReadOnlyList<JsonObject> all)
    {
        int Number(string name, int otherwise) => int.TryParse(request.QueryString[name], out var number) && number > 0 ? number : otherwise;
        var size = Math.Min(Number("per_page", UsualPage), LargestPage);
        var page = Number("page", 1);
        var pages = new JsonObject();
        if ((long)page * size < all.Count)
            pages["next"] = $"{Url}v2/{key}?page={page + 1}&per_page={size}";
        return (200, new JsonObject
        {
            [key] = new JsonArray([.. all.Skip((page - 1) * size).Take(size)]),
            ["links"] = new JsonObject { ["pages"] = pages },
            ["meta"] = new JsonObject { ["total"] = all.Count },
        });
    }

    private static async Task<JsonObject> BodyAsync(HttpListenerRequest request)
    {
        if (request.ContentLength64 is < 0 or > MostBytes)
            throw new FormatException("too long");
        return await JsonSerializer.DeserializeAsync(request.InputStream, CloudJson.Default.JsonObject) ?? throw new FormatException("nothing");
    }

    private static (int Status, JsonObject? Body) NotFound() => Error(404, "not_found", "The resource you were accessing could not be found.");

    private static (int Status, JsonObject? Body) Unprocessable(string message) => Error(422, "unprocessable_entity", message);

    private static (int Status, JsonObject? Body) Error(int status, string id, string message) => (status, new JsonObject { ["id"] = id, ["message"] = message });
}

[System.Text.Json.Serialization.JsonSerializable(typeof(JsonObject))]
internal sealed partial class CloudJson : System.Text.Json.Serialization.JsonSerializerContext;
