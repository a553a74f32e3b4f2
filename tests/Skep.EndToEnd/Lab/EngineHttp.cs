using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace Skep.EndToEnd.Lab;

/// <summary>HTTP on a unix socket, for what the docker command does not say (malformed bodies, status codes) and for looks that are repeated: the command is a process each time.</summary>
public static class EngineHttp
{
    /// <summary>A client for a docker -H value of the form unix://PATH; answers must come within 30 s.</summary>
    public static HttpClient Client(string socket)
    {
        var endpoint = new UnixDomainSocketEndPoint(socket["unix://".Length..]);
        return new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancel) =>
            {
                var connection = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                try
                {
                    await connection.ConnectAsync(endpoint, cancel);
                }
                catch
                {
                    connection.Dispose();
                    throw;
                }
                return new NetworkStream(connection, ownsSocket: true);
            },
        })
        { BaseAddress = new Uri("http://engine"), Timeout = TimeSpan.FromSeconds(30) };
    }

    /// <summary>The API's answer; throws <see cref="HttpRequestException"/> when that is none of success.</summary>
    public static async Task<JsonArray> ListAsync(string socket, string path)
    {
        using var client = Client(socket);
        return JsonNode.Parse(await client.GetStringAsync(path))!.AsArray();
    }

    /// <summary>Running and wanted tasks of a service as docker service ls shows them, e.g. "6/6"; or why the manager does not say.</summary>
    public static async Task<string> ReplicasAsync(string manager, string service)
    {
        try
        {
            var status = (await ListAsync(manager, "/services?status=true")).SingleOrDefault(s => s!["Spec"]!["Name"]!.GetValue<string>() == service)?["ServiceStatus"];
            return status is null ? $"no service {service}" : $"{status["RunningTasks"]}/{status["DesiredTasks"]}";
        }
        catch (HttpRequestException e)
        {
            return e.Message;
        }
    }

    /// <summary>The full ids of an engine's containers with a label (KEY or KEY=VALUE).</summary>
    public static async Task<string[]> ContainersAsync(string engine, string label, bool all = false) =>
        [.. (await ListAsync(engine, $"/containers/json?all={(all ? 1 : 0)}&filters={Uri.EscapeDataString($$"""{"label":["{{label}}"]}""")}")).Select(container => container!["Id"]!.GetValue<string>())];
}
