using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Skep.Api.Engine;

namespace Skep.Api.Endpoints;

/// <summary>
/// /_ping, /version and /info: the engine's answers, with the swarm's part from skepd. A manager answers alone while its engine is down, because clients ask for these before
/// they look at the cluster.
/// </summary>
internal sealed class SystemEndpoints(EngineClient engine, ISwarmInfo swarm, string productVersion)
{
    // An engine that hangs must not hang "docker node ls", whose client pings first and asks for /info last.
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan InfoTimeout = TimeSpan.FromSeconds(10);

    private bool AnswersAlone => !engine.IsConfigured || swarm.PingStatus is not ("inactive" or "active/worker");

    public void Map(ApiRoutes routes) => routes
        .Map("GET", "/_ping", PingAsync)
        .Map("HEAD", "/_ping", PingAsync)
        .Map("GET", "/version", VersionAsync)
        .Map("GET", "/info", InfoAsync);

    private async Task PingAsync(ApiContext context)
    {
        var headers = context.Http.Response.Headers;
        headers["Swarm"] = swarm.PingStatus;
        if (swarm.LacksLeader)
            headers[Docker.PingHeaders.NoLeader] = "true";
        headers.CacheControl = "no-cache, no-store, must-revalidate";
        headers.Pragma = "no-cache";
        var body = "OK";
        if (await AskAsync(context, PingTimeout) is { } answer)
        {
            context.Http.Response.StatusCode = answer.StatusCode;
            if (ApiVersion.TryParse(answer.Headers.GetValueOrDefault("Api-Version"), out var newest)) headers["Api-Version"] = ApiVersionRange.OfSwarm.Nearest(newest).ToString();
            foreach (var name in (string[])["Builder-Version", "Docker-Experimental", "Ostype", "Server"])
                if (answer.Headers.TryGetValue(name, out var value)) headers[name] = value;
            body = answer.Text;
        }
        context.Http.Response.ContentType = "text/plain; charset=utf-8";
        var head = HttpMethods.IsHead(context.Http.Request.Method);
        context.Http.Response.ContentLength = head ? 0 : Encoding.UTF8.GetByteCount(body);
        if (!head) await context.Http.Response.WriteAsync(body, context.Aborted);
    }

    private async Task VersionAsync(ApiContext context)
    {
        var ofEngine = ObjectOf(await AskAsync(context, InfoTimeout));
        if (ofEngine is not null) engine.Learn(ofEngine);
        var version = ofEngine ?? OwnVersion();
        // Clients use the newest version that both know, so this must be one of which skepd knows all fields.
        if (ApiVersion.TryParse((string?)version["ApiVersion"], out var newest)) version["ApiVersion"] = ApiVersionRange.OfSwarm.Nearest(newest).ToString();
        if (version["Components"] is not JsonArray components) version["Components"] = components = [];
        var details = new JsonObject
        {
            ["Arch"] = GoArch,
            ["DotNetVersion"] = Environment.Version.ToString(),
            ["Os"] = "linux",
        };
        // With "engine", clients treat this host as a stock manager. A skepd without a part in a cluster names none.
        if (swarm.IsManagedByEngine) details["SwarmManager"] = "engine";
        else if (swarm.IsManagedBySkepd) details["SwarmManager"] = "skepd";
        if (context.Namespace.Length > 0) details["Namespace"] = context.Namespace;
        if (context.Asker.Permit != Permit.All) details["Permit"] = context.Asker.Permit.ToString();
        if (context.Asker.From is not null && context.Asker.By != History.Asker.Somebody.By) details["User"] = context.Asker.By;
        components.Add((JsonNode)new JsonObject { ["Name"] = "Skep", ["Version"] = productVersion, ["Details"] = details });
        await context.WriteJsonAsync(version);
    }

    private async Task InfoAsync(ApiContext context)
    {
        var info = ObjectOf(await AskAsync(context, InfoTimeout)) ?? OwnInfo(context.MayUseEngine);
        var part = await swarm.GetInfoAsync(context.Namespace, context.Aborted);
        // On a worker, only the engine knows the managers' addresses.
        if (part["RemoteManagers"] is null && info["Swarm"]?["RemoteManagers"] is { } managers) part["RemoteManagers"] = managers.DeepClone();
        info["Swarm"] = part;
        await context.WriteJsonAsync(info);
    }

    /// <summary>Null if skepd has to answer alone.</summary>
    private async Task<EngineResponse?> AskAsync(ApiContext context, TimeSpan timeout) => AnswersAlone || !context.MayUseEngine ? await context.AskEngineAsync(timeout) : await context.CallEngineAsync(timeout);

    private JsonObject? ObjectOf(EngineResponse? answer) => answer is null ? null
        : answer.EnsureSuccess().Json as JsonObject ?? throw new ApiException(502, $"the Docker daemon at {engine.Address} answered without a JSON object");

    private JsonObject OwnVersion() => new()
    {
        ["Platform"] = new JsonObject { ["Name"] = "Skep without engine" },
        ["Version"] = productVersion,
        ["ApiVersion"] = ApiVersionRange.OfSwarm.Max.ToString(),
        ["MinAPIVersion"] = ApiVersionRange.OfSwarm.Min.ToString(),
        ["GitCommit"] = "",
        ["GoVersion"] = "",
        ["Os"] = "linux",
        ["Arch"] = GoArch,
        ["KernelVersion"] = Environment.OSVersion.Version.ToString(),
    };

    private JsonObject OwnInfo(bool missesEngine) => new()
    {
        ["ID"] = "",
        ["Name"] = Environment.MachineName,
        ["ServerVersion"] = productVersion,
        ["Containers"] = 0,
        ["ContainersRunning"] = 0,
        ["ContainersPaused"] = 0,
        ["ContainersStopped"] = 0,
        ["Images"] = 0,
        ["Driver"] = "",
        ["Plugins"] = new JsonObject { ["Volume"] = new JsonArray(), ["Network"] = new JsonArray(), ["Authorization"] = null, ["Log"] = new JsonArray() },
        ["NCPU"] = Environment.ProcessorCount,
        ["MemTotal"] = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
        ["OSType"] = "linux",
        ["OperatingSystem"] = RuntimeInformation.OSDescription,
        ["KernelVersion"] = Environment.OSVersion.Version.ToString(),
        [nameof(Architecture)] = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "aarch64" : "x86_64",
        ["Labels"] = new JsonArray(),
        ["Warnings"] = !missesEngine ? null : new JsonArray(engine.IsConfigured ? $"The Docker Engine of this host does not answer at {engine.Address}. Only swarm commands work here" : "There is no Docker Engine on this host (skepd runs with --engine none)"),
    };

    private static string GoArch => RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64";
}
