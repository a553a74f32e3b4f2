using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Skep.EndToEnd.Lab;

namespace Skep.Parity;

/// <summary>One of the two clusters, with the same hosts: h1 manages, h2 is a worker with an engine alone, further ones are in no cluster.</summary>
internal sealed partial class Side : IAsyncDisposable
{
    /// <summary>How engines end the names of the namespace's networks.</summary>
    private const string OnEngines = ".team-a";

    private static readonly TimeSpan StepLimit = TimeSpan.FromSeconds(60);

    private readonly Hosts _hosts;
    private readonly Dictionary<string, HttpClient> _clients = [];
    private readonly Dictionary<string, string> _kept = [];

    private readonly string _docker;
    private bool _isInNamespace;

    private Side(Hosts hosts, bool isStock, string docker) => (_hosts, IsStock, _docker) = (hosts, isStock, docker);

    public bool IsStock { get; }

    public string Name => IsStock ? "stock" : "skepd";

    public string Address(string host) => _hosts.Address(host);

    /// <summary>Makes the hosts and starts the engines, with a skepd beside each but h2's where skepd manages; then the cluster of h1 and h2.</summary>
    public static async Task<Side> Start(bool isStock, int count, string engine)
    {
        var side = new Side(await Hosts.Up(count), isStock, engine == "28" ? Hosts.NewerDockerCli : Hosts.SystemDockerCli);
        try
        {
            await Task.WhenAll(side.HostNames.Select(host => side._hosts.StartEngine(host, engine)));
            if (!isStock) await Task.WhenAll(side.HostNames.Where(h => h != "h2").Select(host => SkepdPeer.StartBeside(side._hosts, host)));
            await side.Do($"docker swarm init --advertise-addr {side.Address("h1")}");
            await side.Do("$token = docker swarm join-token -q worker");
            await side.Do("h2 docker swarm join --token $token $h1:2377");
            await side.Do("until 'h2 Ready' docker node ls --format '{{.Hostname}} {{.Status}}'");
            return side;
        }
        catch
        {
            await side.DisposeAsync();
            throw;
        }
    }

    /// <summary>From now on h1 is asked from inside a namespace. Another one, and the cluster outside, have objects that must not be noticed.</summary>
    public async Task EnterNamespace()
    {
        await Do("""POST /skep/namespaces/create {"Name":"team-a","Allow":["host-mounts","host-network","privileged","engine"]}""");
        await Do("""POST /skep/namespaces/create {"Name":"team-b"}""");
        foreach (var space in (string[])["", "@team-b"])
        {
            await Do($"docker secret create s{space} - < 'x'");
            await Do($"docker config create c{space} - < 'x'");
            await Do($"docker service create -d -q --no-resolve-image --constraint node.hostname==none --name web{space} box:1");
        }
        _isInNamespace = true;
    }

    private IEnumerable<string> HostNames => Directory.EnumerateDirectories(_hosts.Folder, "h*").Select(d => Path.GetFileName(d));

    /// <summary>Forgets what was kept, and notes the time.</summary>
    public void Begin()
    {
        _kept.Clear();
        _kept["start"] = (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1000.0).ToString("0.000", CultureInfo.InvariantCulture);
    }

    /// <summary>Does one step and returns the answer; for "until" the last one.</summary>
    /// <exception cref="InvalidOperationException">The step is no comparison and did not succeed.</exception>
    public async Task<Answer> Run(Step step)
    {
        if (step.Purpose == Purpose.Follow) return await Follow(step);
        var until = DateTime.UtcNow + StepLimit;
        while (true)
        {
            var answer = await Ask(step);
            if (step.Purpose == Purpose.Compare) return answer;
            if (step.Purpose == Purpose.Until)
            {
                if (Regex.IsMatch(answer.Main.Trim(), Fill(step.Word), RegexOptions.Multiline)) return answer;
                if (DateTime.UtcNow > until) throw new InvalidOperationException($"{Name}: waited {StepLimit.TotalSeconds} s in vain for '{step.Word}'; said last: {answer}");
                await Task.Delay(100);
                continue;
            }
            if (!answer.Succeeded) throw new InvalidOperationException($"{Name}: {answer}");
            if (step.Purpose == Purpose.Keep) _kept[step.Word] = Field(answer.Main.Trim(), step.Field);
            return answer;
        }
    }

    /// <summary>Brings the cluster back to how it was before the scenario: h1 and h2 in it, all others out.</summary>
    public async Task<string?> Clean()
    {
        foreach (var host in HostNames.Where(h => h is not ("h1" or "h2"))) await TakeOut(host);
        return await new Cleaning(Client("h1"), HostNames.ToDictionary(h => h, EngineClient)).Run() is { } rest ? $"{Name}: {rest}" : null;
    }

    private async Task TakeOut(string host)
    {
        if ((await Do($"{host} docker info --format '{{{{.Swarm.LocalNodeState}}}}'")).Main.Trim() == "inactive") return;
        // A manager that just left would cost the cluster its majority.
        if ((await Try($"docker node demote {host}")).Succeeded)
            await Do($"until '^{host} ?$' docker node ls --format '{{{{.Hostname}}}} {{{{.ManagerStatus}}}}'");
        await Do($"{host} docker swarm leave --force");
        await Try($"docker node rm --force {host}");
    }

    private Task<Answer> Try(string line) => Ask(Step.Parse(line));

    private static string Field(string text, string path) => path.Split('.', StringSplitOptions.RemoveEmptyEntries)
        .Aggregate(path.Length == 0 ? null : JsonNode.Parse(text), (node, name) => node?[name])?.ToString() ?? text;

    private async Task<Answer> Do(string line)
    {
        var step = Step.Parse(line);
        return await Run(step.Purpose == Purpose.Compare ? step with { Purpose = Purpose.Do } : step);
    }

    private Task<Answer> Ask(Step step) => step.IsDocker ? Docker(step) : Http(step);

    private string Socket(string host) => IsStock || host == "h2" ? _hosts.EngineSocket(host) : SkepdPeer.SocketOn(_hosts, host, _isInNamespace && host == "h1" ? SkepdPeer.AdminInTeamA : "skep");

    /// <summary>Puts in what was kept under a name, and the hosts' addresses.</summary>
    private string Fill(string text) => Variable().Replace(text, match => match.Groups[1].Value switch
    {
        "space" => _isInNamespace ? OnEngines : "",
        "now" => DateTimeOffset.UtcNow.AddSeconds(1).ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture),
        ['h', >= '1' and <= '9'] host => Address(host),
        var name => _kept.GetValueOrDefault(name, match.Value),
    });

    private async Task<Answer> Docker(Step step)
    {
        var line = Fill(step.Rest);
        string? input = null;
        if (Input().Match(line) is { Success: true } match) (line, input) = (match.Groups[1].Value, match.Groups[2].Value);
        try
        {
            var result = await Command.Run(_docker, ["-H", Socket(step.Host), .. Command.Words(line)], StepLimit, input);
            return new Answer(result.ExitCode == 0, new Dictionary<string, string>
            {
                ["exit code"] = result.ExitCode.ToString(CultureInfo.InvariantCulture),
                ["stdout"] = step.IsSorted ? string.Join('\n', result.Lines.Order(StringComparer.Ordinal)) : WithoutNamespace(result.Out),
                ["stderr"] = WithoutNamespace(result.Err),
            });
        }
        catch (TimeoutException e)
        {
            return new Answer(false, new Dictionary<string, string> { ["time-out"] = e.Message });
        }
    }

    private static string WithoutNamespace(string said) => said.Replace($"ns{OnEngines}.", "", StringComparison.Ordinal).Replace(OnEngines, "", StringComparison.Ordinal);

    private async Task<Answer> Follow(Step step)
    {
        var lines = new List<string>();
        await Command.Follow(_docker, ["-H", Socket(step.Host), .. Command.Words(Fill(step.Rest))], StepLimit, line =>
        {
            lines.Add(line);
            return Task.FromResult(Regex.IsMatch(line, Fill(step.Word)));
        });
        return new Answer(true, new Dictionary<string, string> { ["stdout"] = string.Join('\n', lines) });
    }

    private async Task<Answer> Http(Step step)
    {
        var rest = Fill(step.Rest).Split(' ', 2);
        using var request = new HttpRequestMessage(new HttpMethod(step.Verb), new Uri("http://engine" + Escape(rest[0]), new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }));
        var body = rest.ElementAtOrDefault(1) ?? "";
        while (Header().Match(body) is { Success: true } header)
        {
            request.Headers.TryAddWithoutValidation(header.Groups[1].Value, header.Groups[2].Value);
            body = body[header.Length..];
        }
        if (step.Verb == "POST") request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        using var limit = new CancellationTokenSource(StepLimit);
        try
        {
            using var response = await Client(step.Host).SendAsync(request, limit.Token);
            return new Answer(response.IsSuccessStatusCode, new Dictionary<string, string>
            {
                ["status"] = ((int)response.StatusCode).ToString(CultureInfo.InvariantCulture),
                ["type"] = response.Content.Headers.ContentType?.ToString() ?? "",
                ["body"] = WithoutNamespace(await response.Content.ReadAsStringAsync(limit.Token)),
            });
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException)
        {
            return new Answer(false, new Dictionary<string, string> { ["broken off"] = e.Message });
        }
    }

    private HttpClient Client(string host) => ClientOf(Socket(host));

    private HttpClient EngineClient(string host) => ClientOf(_hosts.EngineSocket(host));

    private HttpClient ClientOf(string socket)
    {
        if (_clients.TryGetValue(socket, out var client)) return client;
        return _clients[socket] = EngineHttp.Client(socket);
    }

    /// <summary>Only what would break the request line: what the corpus escapes goes out as it is written.</summary>
    private static string Escape(string path) => MustEscape().Replace(path, match => Uri.EscapeDataString(match.Value));

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients.Values) client.Dispose();
        Cluster.KeepLogs(_hosts);
        await _hosts.DisposeAsync();
    }

    [GeneratedRegex(@"\$(\w+)")]
    private static partial Regex Variable();

    [GeneratedRegex("^(.*) < '(.*)'$", RegexOptions.Singleline)]
    private static partial Regex Input();

    [GeneratedRegex(@"^\[([\w-]+): ([^\]]*)\] ?")]
    private static partial Regex Header();

    [GeneratedRegex("""[{}"<>|^`\\]|[^\x21-\x7e]""")]
    private static partial Regex MustEscape();
}
