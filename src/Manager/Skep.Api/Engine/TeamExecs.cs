using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Skep.Api.Access;
using Skep.Api.Hosting;
using Skep.History;

namespace Skep.Api.Engine;

/// <summary>The calls of docker exec for a namespace's containers, on whichever node. The engine gets no call that a client has worded.</summary>
/// <param name="open">Gives a forwarder to an engine.</param>
internal sealed class TeamExecs(ITeamContainers containers, Func<EngineAddress, EngineForwarder> open)
{
    private const int MaxExecs = 10_000;

    private readonly OrderedDictionary<string, string> _containerOfExec = [];

    /// <returns>False if the call is no such one.</returns>
    public async Task<bool> TryAnswerAsync(HttpContext http, Asker asker)
    {
        if (asker.Permit is not { Role: >= Role.Developer, Namespace.Length: > 0, Project: "" })
            return false;
        var target = RequestTarget.Of(http);
        var (container, action) = (http.Request.Method, target.Path.Split('/')) switch
        {
            ("GET", ["", "containers", var id, "json"]) => (id, "inspect"),
            ("GET", ["", "containers", var id, "image"]) => (id, "image"),
            ("POST", ["", "containers", var id, "exec"]) => (id, "create"),
            ("POST", ["", "exec", var id, ("start" or "resize") and var verb]) => (ContainerOf(id), verb),
            ("GET", ["", "exec", var id, "json"]) => (ContainerOf(id), "result"),
            _ => (null, ""),
        };
        if (container is not { Length: 64 } || await containers.ReachAsync(asker, container, action == "create" ? "exec in" : null, http.RequestAborted) is not { } engine)
            return false;
        if (action == "create" || action == "image")
        {
            using var client = new EngineClient(engine);
            var answer = action == "create" ? await CreateAsync(http, asker, client, container) : await ImageOfAsync(client, container, http.RequestAborted);
            (http.Response.StatusCode, http.Response.ContentType) = (action == "create" ? 201 : 200, "application/json");
            await http.Response.WriteAsync(answer.ToJsonString(), http.RequestAborted);
            return true;
        }
        // The node's engine may not have the version that the client has agreed on with this manager.
        http.Features.Set(target with { PathAndQuery = target.Path + (action == "resize" ? SizeOf(http.Request.Query) : "") });
        using var forwarder = open(engine);
        await forwarder.ForwardAsync(http);
        return true;
    }

    private static string SizeOf(IQueryCollection query) => $"?h={Uri.EscapeDataString($"{query["h"]}")}&w={Uri.EscapeDataString($"{query["w"]}")}";

    /// <summary>skep run needs the image's entry point and command.</summary>
    private static async Task<JsonNode> ImageOfAsync(EngineClient engine, string container, CancellationToken cancellation)
    {
        var image = (string?)(await engine.GetJsonAsync($"/containers/{container}/json", cancellationToken: cancellation))?["Image"];
        var config = (await engine.GetJsonAsync($"/images/{Uri.EscapeDataString(image ?? "")}/json", cancellationToken: cancellation))?["Config"];
        return new JsonObject { ["Config"] = config?.DeepClone() };
    }

    private async Task<JsonNode> CreateAsync(HttpContext http, Asker asker, EngineClient engine, string container)
    {
        http.Features.Get<Microsoft.AspNetCore.Http.Features.IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = ApiContext.DefaultMaxBodyBytes;
        Types.ExecConfig? wanted;
        try
        {
            wanted = await JsonSerializer.DeserializeAsync(http.Request.Body, GoJson.TypeOf<Types.ExecConfig>(), http.RequestAborted);
        }
        catch (Exception e) when (e is JsonException or BadHttpRequestException)
        {
            throw new ApiException(400, "invalid JSON", e);
        }
        if (wanted?.Privileged == true)
            throw Rights.Refusal(asker, "only admins can run a privileged command");
        var body = JsonSerializer.SerializeToNode(wanted ?? new(), GoJson.TypeOf<Types.ExecConfig>());
        var created = (await engine.PostJsonAsync($"/containers/{container}/exec", body, cancellationToken: http.RequestAborted))!;
        lock (_containerOfExec)
        {
            if (_containerOfExec.Count >= MaxExecs)
                _containerOfExec.RemoveAt(0);
            _containerOfExec.TryAdd((string)created["Id"]!, container);
        }
        return created;
    }

    private string? ContainerOf(string exec)
    {
        lock (_containerOfExec)
            return _containerOfExec.GetValueOrDefault(exec);
    }
}
