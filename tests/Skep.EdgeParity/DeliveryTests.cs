using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Xunit;

namespace Skep.EdgeParity;

/// <summary>How often tasks get one request when they fail to answer it, counted at the tasks.</summary>
public sealed class DeliveryTests : IAsyncDisposable
{
    private const int Replicas = 6;

    private static readonly Case s_post = new() { Method = "POST" };

    /// <summary>Each with the number of tasks that it may reach.</summary>
    private static readonly (string Name, Case Request, int Tasks)[] s_requests =
    [
        ("GET", new(), 2),
        ("HEAD", new() { Method = "HEAD" }, 2),
        ("OPTIONS", new() { Method = "OPTIONS" }, 2),
        ("GET with a body", new() { Body = "abc" }, 1),
        ("DELETE", new() { Method = "DELETE" }, 1),
        ("POST", s_post, 1),
        ("POST with an empty body", s_post with { Body = "" }, 1),
        ("POST with a body", s_post with { Body = "abc" }, 1),
        ("chunked PUT", new() { Method = "PUT", Body = "abc", IsChunked = true }, 1),
        ("POST that expects 100", s_post with { Headers = ["Expect: 100-continue"], Body = "abc" }, 1),
        ("upload", s_post with { Body = new('a', 1_000_000) }, 1),
        ("upgrade by POST", s_post with { Headers = ["Connection: Upgrade", "Upgrade: tcp"], IsHttp1Only = true }, 1),
        ("WebSocket", new("/", "Connection: Upgrade", "Upgrade: websocket") { IsHttp1Only = true }, 2),
    ];

    private readonly List<FailingTasks> _tasks = [];
    private Cluster? _cluster;

    public static MatrixTheoryData<string, Fault, bool> Failures =>
        new(["http", "https", "h2c"], [Fault.Close, Fault.CloseEarly, Fault.Reset, Fault.Die], [false, true]);

    public static MatrixTheoryData<string, bool> IdleCloses => new(["http", "https"], [false, true]);

    private SkepEdge Edge => _cluster!.Edge;

    [Theory]
    [MemberData(nameof(Failures))]
    public async Task A_read_reaches_two_tasks_and_any_other_request_one(string scheme, Fault fault, bool reusesConnections)
    {
        var requests = Array.FindAll(s_requests, one => scheme != "h2c" || !one.Request.IsHttp1Only);
        await StartAsync(scheme, requests.Length, Replicas);

        var (expected, actual) = (new List<string>(), new List<string>());
        foreach (var (index, (name, request, allowed)) in requests.Index())
        {
            var tasks = _tasks[index];
            await ConnectAsync(index, reusesConnections ? Replicas : 0);
            tasks.Fault = fault;
            var status = await SendAsync(index, request);
            if (scheme == "h2c" && request.Body is not null)
                status = AfterLostBody(status);
            expected.Add($"{name}: 502 after {allowed} deliveries to {allowed} tasks");
            actual.Add($"{name}: {status} after {tasks.Deliveries.Count} deliveries to {tasks.Deliveries.Distinct().Count()} tasks");
        }
        Assert.True(expected.SequenceEqual(actual), string.Join('\n', actual.Except(expected)));
    }

    [Theory]
    [InlineData(Fault.Close)]
    [InlineData(Fault.Reset)]
    [InlineData(Fault.Die)]
    public async Task A_gRPC_call_reaches_one_task(Fault fault)
    {
        await StartAsync("h2c", services: 1, Replicas);
        await ConnectAsync(0, Replicas);
        _tasks[0].Fault = fault;

        var call = s_post with { Headers = ["Content-Type: application/grpc"], Body = "\0\0\0\0\0", IsChunked = true };
        Assert.Equal((502, 1), (AfterLostBody(await SendAsync(0, call, Protocol.Http2Tls)), _tasks[0].Deliveries.Count));
    }

    [Theory]
    [InlineData(Fault.Close)]
    [InlineData(Fault.Reset)]
    [InlineData(Fault.Die)]
    public async Task Forward_auth_asks_two_tasks(Fault fault)
    {
        await StartAsync("http", services: 1, Replicas, Service.With("plain", "forwardauth.address=http://s0:PORT/"));
        for (var task = 0; task < Replicas; task++)
            Assert.Equal(200, (await Edge.SendAsync(new())).Response.Status);
        _tasks[0].Deliveries.Clear();
        _tasks[0].Fault = fault;

        var outcome = await Edge.SendAsync(new());

        Assert.Equal((503, 0, 2), (outcome.Response.Status, outcome.Requests.Count, _tasks[0].Deliveries.Count));
    }

    [Fact]
    public async Task Forward_auth_survives_the_close_of_an_idle_connection()
    {
        await StartAsync("http", services: 1, replicas: 1, Service.With("s1", "forwardauth.address=http://s0:PORT/"));
        Assert.Equal(200, await SendAsync(1, new()));

        Assert.Equal(200, await SendWhileClosingAsync(Assert.Single(_tasks[0].Connections), 1, new()));
    }

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    [InlineData("h2c")]
    public async Task Requests_share_a_connection(string scheme)
    {
        await StartAsync(scheme, services: 1, replicas: 1);
        await ConnectAsync(0, requests: 10);
        Assert.Single(_tasks[0].Connections);
    }

    /// <param name="crossesRequest">Whether the proxy learns of the close only after it has sent the request.</param>
    [Theory]
    [MemberData(nameof(IdleCloses))]
    public async Task An_idle_connection_that_its_task_has_closed_costs_no_error(string scheme, bool crossesRequest)
    {
        // An upload cannot be sent again.
        var requests = Array.FindAll(s_requests, one => !one.Request.IsHttp1Only && !(crossesRequest && one.Name == "upload"));
        await StartAsync(scheme, requests.Length, replicas: 1);

        var (expected, actual) = (new List<string>(), new List<string>());
        foreach (var (index, (name, request, _)) in requests.Index())
        {
            var tasks = _tasks[index];
            await ConnectAsync(index, requests: 1);
            var idle = Assert.Single(tasks.Connections);
            var status = crossesRequest
                ? await SendWhileClosingAsync(idle, index, request)
                : await CloseAndSendAsync(idle, index, request);
            expected.Add($"{name}: 200 after 1 deliveries of '{Outcome.Shorten(request.Body ?? "")}'");
            actual.Add($"{name}: {status} after {tasks.Deliveries.Count} deliveries of '{Outcome.Shorten(tasks.Bodies.Last())}'");
        }
        Assert.True(expected.SequenceEqual(actual), string.Join('\n', actual.Except(expected)));
        Assert.DoesNotContain(Edge.Log, line => line.StartsWith("upstream error", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_upload_that_cannot_be_sent_again_is_not_sent_in_part()
    {
        await StartAsync("http", services: 1, replicas: 1);
        await ConnectAsync(0, requests: 1);
        var upload = s_post with { Body = new('a', 100_000), IsChunked = true };

        var status = await SendWhileClosingAsync(Assert.Single(_tasks[0].Connections), 0, upload);

        Assert.Equal((502, 0), (status, _tasks[0].Deliveries.Count));
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _tasks.ForEach(tasks => tasks.Dispose());
    }

    /// <summary>The loss of an HTTP/2 connection cancels the body, which YARP may blame on the client or on a timeout.</summary>
    private static int AfterLostBody(int status) => status is 400 or 504 ? 502 : status;

    /// <summary>Whether one end of a connection has sent bytes that the other has not acknowledged.</summary>
    private static bool IsSending(IPEndPoint from, IPEndPoint to)
    {
        static string Text(IPEndPoint end) =>
            $"{BinaryPrimitives.ReadUInt32LittleEndian(end.Address.GetAddressBytes()):X8}:{end.Port:X4}";
        var ends = (Text(from), Text(to));
        return File.ReadLines("/proc/net/tcp").Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Any(fields => (fields[1], fields[2]) == ends && !fields[4].StartsWith("00000000:", StringComparison.Ordinal));
    }

    /// <summary>Starts the services s0, s1, …, each with tasks of its own.</summary>
    private async Task StartAsync(string scheme, int services, int replicas, params Service[] others)
    {
        var failing = Enumerable.Range(0, services).Select(index =>
            Service.With($"s{index}").And($".services.s{index}.loadbalancer.server.scheme={scheme}") with
            {
                Tasks = [.. Enumerable.Range(1, replicas).Select(slot => IPAddress.Parse($"127.1.{index}.{slot}"))],
            }).ToList();
        _cluster = new([.. failing, .. others]);
        foreach (var service in failing)
        {
            _tasks.Add(new(scheme));
            _tasks[^1].Listen(service.Tasks, _cluster.Backend.Port);
        }
        await Edge.StartAsync();
    }

    /// <summary>Tasks take turns, so each request leaves an idle connection to another one.</summary>
    private async Task ConnectAsync(int service, int requests)
    {
        for (var sent = 0; sent < requests; sent++)
            Assert.Equal(200, await SendAsync(service, new()));
        _tasks[service].Deliveries.Clear();
    }

    private async Task<int> SendAsync(int service, Case request, Protocol protocol = Protocol.Http1) =>
        (await Edge.SendAsync(request with { Host = $"s{service}.test" }, protocol)).Response.Status;

    private Task<int> CloseAndSendAsync(Socket idle, int service, Case request)
    {
        idle.Shutdown(SocketShutdown.Both);
        return SendAsync(service, request);
    }

    /// <summary>Loopback has no delay. So the task's socket drops all packets, as if they were still on their way.</summary>
    private async Task<int> SendWhileClosingAsync(Socket idle, int service, Case request)
    {
        const int MinimumTtl = 21;
        var (task, proxy) = ((IPEndPoint)idle.LocalEndPoint!, (IPEndPoint)idle.RemoteEndPoint!);
        // The FIN could get stuck behind a response whose acknowledgement is dropped.
        await Eventually.TrueAsync(() => !IsSending(task, proxy));
        idle.SetRawSocketOption((int)SocketOptionLevel.IP, MinimumTtl, BitConverter.GetBytes(255));
        var sending = SendAsync(service, request);
        await Eventually.TrueAsync(() => IsSending(proxy, task));
        idle.Shutdown(SocketShutdown.Both);
        return await sending;
    }
}
