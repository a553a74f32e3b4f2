using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep exec, cp, logs, stats and port-forward, from the operator's machine to a container on a node that is no manager. A part of <see cref="HostsTests"/>, which has the machines.</summary>
internal static class ContainerCommands
{
    private const string EchoPort = "7000";

    /// <summary>busybox lets as many connections wait as there are letters l. With fewer than a test opens at once, the kernel resets some when the machine is busy.</summary>
    private static readonly string Listen = "-" + new string('l', 32);

    /// <param name="machines">A cluster without services, in which m5 is a worker.</param>
    public static async Task ReachWhateverNodeItIs(Machines machines)
    {
        await machines.Docker("network create -d overlay app");
        await machines.Docker($"{Cluster.Create} --name web --network app --constraint node.hostname==m5 --detach=false box:1 sh -c 'echo hello; echo oh >&2; exec nc {Listen} -p {EchoPort} -e /bin/cat'");

        await CommandsRun(machines);
        await FilesTravel(machines);
        await LogsAreRead(machines);
        Assert.Matches(@"(?m)^web\.1.*m5 +[\d.]+ ?%", (await machines.Skep("stats web")).OrFail().Out);
        await ConnectionsArePassedOn(machines);
        await ThePageOpensShells(machines);

        var unknown = await machines.Skep("exec wbe ls");
        Assert.Equal((1, "skep: no such service or task: wbe. See: docker service ls"), (unknown.ExitCode, unknown.Err.Trim()));
        await machines.Docker($"{Cluster.Create} --name nowhere --constraint node.hostname==m9 box:1 sleep 1d");
        await Eventually.SeeAsync("the reason why nowhere does not run", 20, async () => (await machines.Skep("exec nowhere ls")).Err, said => said.Contains("no suitable node", StringComparison.Ordinal));
        await machines.Docker("service rm web nowhere");
    }

    private static async Task CommandsRun(Machines machines)
    {
        var both = await machines.Skep("exec -e A=b -w /tmp web sh -c 'echo $A; pwd; echo wrong >&2; exit 42'");
        Assert.Equal((42, "b\n/tmp\n", "wrong\n"), (both.ExitCode, both.Out, both.Err));
        var piped = await machines.Operator("sh", $"-c 'seq 100000 | {SkepTool.Program} exec -i web.1 wc -l'");
        Assert.Equal("100000", piped.OrFail().Out.Trim());
        // docker tells the size of the window a moment after the beginning.
        var terminal = await machines.Operator("script", $"-qec 'stty rows 33 cols 99; {SkepTool.Program} exec -it web sh -c \"sleep 1; stty size\"' /dev/null");
        Assert.Contains("33 99", terminal.OrFail().Out, StringComparison.Ordinal);
    }

    private static async Task FilesTravel(Machines machines)
    {
        var (there, back) = ($"{machines.Home}/there", $"{machines.Home}/back");
        var bytes = RandomBytes(3_000_000);
        await File.WriteAllBytesAsync(there, bytes);
        (await machines.Skep("cp there web:/tmp/")).OrFail();
        (await machines.Skep("cp web.1:/tmp/there back")).OrFail();
        var copy = await File.ReadAllBytesAsync(back);
        Assert.True(bytes.AsSpan().SequenceEqual(copy), "the copy of the copy is another file");
    }

    private static async Task LogsAreRead(Machines machines)
    {
        var logs = (await machines.Skep("logs web")).OrFail();
        Assert.Equal(("web.1@m5 | hello\n", "web.1@m5 | oh\n"), (logs.Out, logs.Err));
        Assert.Matches(@"^\d{4}-\d\d-\d\dT[\d:.]+Z hello\n$", (await machines.Skep("logs -t --tail 5 web.1")).OrFail().Out);
    }

    private static async Task ConnectionsArePassedOn(Machines machines) =>
        await machines.FollowSkep($"port-forward web 0:{EchoPort}", async line =>
        {
            var port = int.Parse(line.Split(' ')[0].Split(':')[1], CultureInfo.InvariantCulture);
            await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Echo(port, 50_000)));
            await Echo(port, 10_000_000);
            return true;
        });

    /// <summary>What the page does when somebody opens its shell in a container of m5, and types.</summary>
    private static async Task ThePageOpensShells(Machines machines) => await machines.FollowSkep("dashboard --write --no-browser", async line =>
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(40));
        using var client = new HttpClient { BaseAddress = new Uri(line) };
        client.DefaultRequestHeaders.Add("Sec-Fetch-Site", "same-origin");
        (await client.GetAsync(line, limit.Token)).EnsureSuccessStatusCode();
        var task = JsonNode.Parse(await client.GetStringAsync("/data/tasks?filter=running", limit.Token))!["Rows"]![0]!["Id"];
        using var opening = new HttpRequestMessage(HttpMethod.Post, $"/data/shell?task={task}&columns=99&rows=33");
        using var shell = await client.SendAsync(opening, HttpCompletionOption.ResponseHeadersRead, limit.Token);
        var keys = $"/data/keys?shell={shell.Headers.GetValues("Skep-Shell").Single()}";
        (await client.PostAsync(keys, new StringContent("echo $((6 * 7)) in $(stty size)\r"), limit.Token)).EnsureSuccessStatusCode();
        using var output = new StreamReader(await shell.Content.ReadAsStreamAsync(limit.Token));
        while (!(await output.ReadLineAsync(limit.Token) ?? throw new EndOfStreamException("the shell has ended")).Contains("42 in 33 99", StringComparison.Ordinal))
        {
            // The greeting, and the echo of what was typed.
        }
        (await client.PostAsync(keys, new StringContent("exit\r"), limit.Token)).EnsureSuccessStatusCode();
        await output.ReadToEndAsync(limit.Token);
        return true;
    });

    /// <summary>Sends bytes, says that this was all, and gets them back to the last one.</summary>
    private static async Task Echo(int port, int count)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(40));
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, limit.Token);
        var sent = RandomBytes(count);
        using var received = new MemoryStream();
        var receiving = client.GetStream().CopyToAsync(received, limit.Token);
        await client.GetStream().WriteAsync(sent, limit.Token);
        client.Client.Shutdown(SocketShutdown.Send);
        await receiving;
        Assert.True(sent.AsSpan().SequenceEqual(received.ToArray()), $"{received.Length} of {count} bytes came back, or others");
    }

    private static byte[] RandomBytes(int count)
    {
        var bytes = new byte[count];
        Random.Shared.NextBytes(bytes);
        return bytes;
    }
}
