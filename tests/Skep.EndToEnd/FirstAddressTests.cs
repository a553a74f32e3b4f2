using System.Diagnostics;
using System.Net;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>From three whole machines to https, although skep up has drained the manager.</summary>
[Long(Part.Proxy)]
public sealed class FirstAddressTests
{
    [Fact]
    public async Task One_command_after_skep_up_serves_https()
    {
        Machines.SkipUnlessPossible();
        var path = await TestPrograms.PathWithComposeAsync();
        await using var machines = await Machines.Up(3, hasEngines: true);
        string[] names = ["m1", "m2", "m3"];
        (await machines.Lab(["image", .. names])).OrFail();
        using var authority = new TestAuthority(machines.Address("m254"), machines.Address("m2")).Prepare();
        await authority.StartAsync();
        await ShellAsync($"skep up --accept-new-hosts --managers 1 root@{machines.Address("m[1:3]")}");
        await File.WriteAllTextAsync($"{machines.Home}/tool.yaml", """
            name: tool
            services:
              ui: { image: "box:1", command: sleep 1d, stop_signal: KILL, volumes: ["data:/data"], deploy: { placement: { constraints: [node.role == manager] } } }
            volumes: { data: {} }
            """);
        Assert.Contains("use     m1", await ShellAsync("skep deploy --yes -f tool.yaml"));
        await ManagerStaysInUseAsync();
        await ShellAsync("docker service rm tool_ui; skep apply --yes");

        Assert.Contains("m1 is active again", await ShellAsync("skep image up --every-node"));
        await ManagerStaysInUseAsync();

        await File.WriteAllTextAsync($"{machines.Home}/compose.yaml", """
            name: site
            services:
              app:
                image: box:1
                command: sh -c 'mkdir -p /www; echo hello >/www/index.html; exec httpd -f -p 8000 -h /www'
                x-ports: ["app.example.test:8000/https"]
            """);
        var clock = Stopwatch.StartNew();
        await ShellAsync($"skep deploy --yes --authority {authority.Acme}");
        foreach (var name in names)
        {
            using var client = await authority.ClientAsync(new IPEndPoint(IPAddress.Parse(machines.Address(name)), 0));
            await Eventually.SeeAsync("the page by https", 180, () => EdgeTests.AskAsync(client, "/"), answer => answer == HttpStatusCode.OK);
        }
        Console.WriteLine($"    measured: from skep deploy to https at three machines: {clock.Elapsed.TotalSeconds:0} s");
        Assert.DoesNotContain("cannot obtain a certificate", await ShellAsync("docker service logs skep-edge_control"));

        async Task ManagerStaysInUseAsync()
        {
            Assert.Contains("Nothing would change", await ShellAsync("skep apply --dry-run"));
            Assert.DoesNotContain("--availability drain", await ShellAsync("skep doctor || true"));
        }

        async Task<string> ShellAsync(string script) =>
            (await machines.Operator("env", $"SSL_CERT_FILE={authority.Trust["SSL_CERT_FILE"]} sh -fec 'PATH={machines.Home}/bin:{Path.GetDirectoryName(SkepTool.Program)}:{path}; {script}'")).OrFail().Out;
    }
}
