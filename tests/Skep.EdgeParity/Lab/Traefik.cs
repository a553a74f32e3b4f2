using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Skep.Web;

namespace Skep.EdgeParity.Lab;

/// <summary>Real Traefik, whose swarm provider reads the services from a stand-in for the Docker API.</summary>
public sealed class Traefik(Backend backend, IReadOnlyList<Service> services) : Proxy(backend)
{
    private readonly ConcurrentQueue<string> _log = [];
    private WebApplication? _docker;
    private Process? _process;

    /// <summary>Its errors, such as those about labels.</summary>
    public IEnumerable<string> Log => _log;

    public async Task StartAsync(params string[] trustedRanges)
    {
        var program = await TestPrograms.FetchAsync("traefik=3.7", "traefik");
        var port = TestPort.Take();
        _docker = WebServer.CreateBuilder(TimeSpan.Zero, kestrel => kestrel.Listen(IPAddress.Loopback, port)).Build();
        _docker.Run(AnswerAsync);
        await _docker.StartAsync();
        List<string> arguments =
        [
            "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", "--log.noColor",
            $"--providers.swarm.endpoint=tcp://127.0.0.1:{port}", "--providers.swarm.watch=false",
            $"--entryPoints.web.address=127.0.0.1:{HttpPort}",
            $"--entryPoints.websecure.address=127.0.0.1:{HttpsPort}", "--entryPoints.websecure.http.tls=true",
        ];
        foreach (var point in trustedRanges.Length > 0 ? ["web", "websecure"] : Array.Empty<string>())
        {
            arguments.Add($"--entryPoints.{point}.forwardedHeaders.trustedIPs={string.Join(',', trustedRanges)}");
            arguments.Add($"--entryPoints.{point}.proxyProtocol.trustedIPs={string.Join(',', trustedRanges)}");
        }
        _process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        _process.OutputDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        await AwaitRoutesAsync();
    }

    protected override async Task StopAsync()
    {
        _process?.Kill();
        _process?.Dispose();
        if (_docker is not null)
            await _docker.DisposeAsync();
    }

    private Task AnswerAsync(HttpContext http)
    {
        var network = new { ID = "net", Name = "net", Scope = "swarm", Spec = new { Name = "net" } };
        var filters = http.Request.Query["filters"].ToString();
        object answer = http.Request.Path.Value!.Split('/')[^1] switch
        {
            "networks" => new[] { new { Id = "net", Name = "net", Scope = "swarm" } },
            "services" => services.Select(service => new
            {
                ID = service.Name,
                Spec = new { service.Name, Labels = service.LabelsFor(Backend.Port), EndpointSpec = new { Mode = "vip" } },
                Endpoint = new { VirtualIPs = new[] { new { NetworkID = "net", Addr = "127.0.0.254/8" } } },
            }),
            "tasks" => services.Where(service => filters.Contains($"\"{service.Name}\"", StringComparison.Ordinal))
                .SelectMany(service => service.Tasks.Select((address, slot) => new
                {
                    ID = $"{service.Name}{slot}",
                    Slot = slot + 1,
                    Status = new { State = "running" },
                    NetworksAttachments = new[] { new { Network = network, Addresses = new[] { $"{address}/8" } } },
                })),
            _ => new { Version = "28.5.2", ApiVersion = "1.51" },
        };
        http.Response.Headers["Api-Version"] = "1.51";
        return http.Response.WriteAsJsonAsync(answer, JsonSerializerOptions.Default);
    }
}
