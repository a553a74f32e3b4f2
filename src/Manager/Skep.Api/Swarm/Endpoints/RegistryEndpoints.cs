using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Skep.Api.Access;
using Skep.Api.Swarm.Access;
using Skep.Leader;
using Skep.Leader.Permissions;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/skep/registry?path=…: passes a request on to the built-in registry, if it concerns only the caller's own repositories.</summary>
/// <param name="registry">Reaches the registry's port on this node.</param>
internal sealed partial class RegistryEndpoints(SwarmAccess swarm, HttpMessageInvoker registry)
{
    private const string List = "/images";
    private const int MaxManifestBytes = 4 << 20;

    public void Map(ApiRoutes routes)
    {
        foreach (var method in (string[])["GET", "HEAD", "POST", "PUT", "DELETE"])
            routes.Map(method, "/skep/registry", ForwardAsync);
    }

    private async Task ForwardAsync(ApiContext context)
    {
        var (method, path) = (context.Http.Request.Method, context.Query("path") ?? List);
        var prefix = context.Asker.Permit == Permit.All ? "" : RegistryAccess.PrefixOf(context.Asker.Permit) ?? throw Rights.Refusal(context.Asker,
            "only admins, users of a namespace and deployers can use the built-in registry. "
            + "Ask an admin to do this, or for a deployer's credential: skep access grant NAME --project PROJECT");
        var password = swarm.Read(space: "", state => RegistryAccess.PasswordOf(state, BuiltInRegistry.Writing))
            ?? throw new ApiException(412, "the cluster has no built-in registry. An admin can start it: skep image up");
        if (path == List && method == "GET")
        {
            using var images = await SendAsync(context, path, password);
            var all = JsonNode.Parse(await images.EnsureSuccessStatusCode().Content.ReadAsStringAsync(context.Aborted))!.AsArray();
            all.RemoveAll(image => ((string?)image?["name"])?.StartsWith(prefix, StringComparison.Ordinal) != true);
            await context.WriteJsonAsync(all);
            return;
        }
        if (Repository().Match(path) is not { Success: true } match)
            throw new ApiException(400, "the request path names no blob or manifest");
        var (name, tag) = (match.Groups["name"].Value, match.Groups["tag"].Value);
        if (!name.StartsWith(prefix, StringComparison.Ordinal))
            throw Rights.Refusal(context.Asker, $"the names of your images must begin with {prefix}");
        using var answer = method is "PUT" or "DELETE"
            ? await swarm.Requests.KeepAsync(context, new("image", $"{name}:{tag}", method == "PUT" ? "push" : "remove"), async () =>
            {
                await AdmitAsync(context, name, tag);
                return await SendAsync(context, path, password);
            })
            : await SendAsync(context, path, password);
        context.WriteStatus((int)answer.StatusCode);
        context.Http.Response.ContentType = answer.Content.Headers.ContentType?.ToString();
        if (answer.Headers.TryGetValues(BuiltInRegistry.CopiesHeader, out var copies))
            context.Http.Response.Headers[BuiltInRegistry.CopiesHeader] = copies.First();
        await answer.Content.CopyToAsync(context.Http.Response.Body, context.Aborted);
    }

    /// <summary>Keeps a limited user from the images of services with host access, and records where it pushes.</summary>
    private async Task AdmitAsync(ApiContext context, string repository, string tag)
    {
        var (request, permit) = (context.Http.Request, context.Asker.Permit);
        if (WriterRecord.WriterOf(permit) is not { } writer)
            return;
        var isPush = request.Method == "PUT";
        // Otherwise a push could pass the check now, and end after an admin's deployment.
        if (isPush)
            request.Body = await ReadManifestAsync(request.Body, context.Aborted);
        if (swarm.Read(space: "", state => WriterRecords.RefusalOfImage(state, permit, repository, isPush ? null : tag)) is { } why)
            throw Rights.Refusal(context.Asker, why);
        var inner = repository[BuiltInRegistry.PrefixOf(permit.Namespace).Length..];
        var record = new WriterRecord(WriterRecord.Image, inner) { Namespace = permit.Namespace, Writer = writer };
        if (!isPush || swarm.Read(space: "", state => WriterRecords.Find(state, record)) is not null)
            return;
        try
        {
            var create = new Wire.CreateConfigRequest { Spec = WriterRecords.SpecOf(record) };
            await swarm.SubmitAsync(new ControlCall(create) { Permit = permit }, context.Aborted);
        }
        catch (ApiException e) when (e.StatusCode == 409)
        {
            // A parallel push has created it.
        }
    }

    private static async Task<Stream> ReadManifestAsync(Stream body, CancellationToken cancellation)
    {
        var (manifest, buffer) = (new MemoryStream(), new byte[16 << 10]);
        while (await body.ReadAsync(buffer, cancellation) is > 0 and var count)
        {
            if (manifest.Length + count > MaxManifestBytes)
                throw new ApiException(413, $"a manifest can have at most {MaxManifestBytes >> 20} MiB");
            manifest.Write(buffer, 0, count);
        }
        manifest.Position = 0;
        return manifest;
    }

    private async Task<HttpResponseMessage> SendAsync(ApiContext context, string path, string password)
    {
        var received = context.Http.Request;
        using var request = new HttpRequestMessage(HttpMethod.Parse(received.Method), $"http://{BuiltInRegistry.Address}{path}");
        request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes($"{BuiltInRegistry.User}:{password}")));
        if (RegistryAccess.PrefixOf(context.Asker.Permit) is { } scope)
            request.Headers.Add(BuiltInRegistry.ScopeHeader, scope);
        if (received.Method is "POST" or "PUT")
        {
            request.Content = new StreamContent(received.Body) { Headers = { ContentLength = received.ContentLength } };
            if (received.Headers.ContentEncoding == "gzip")
                request.Content.Headers.ContentEncoding.Add("gzip");
        }
        try
        {
            return await registry.SendAsync(request, context.Aborted);
        }
        catch (Exception e) when (e is HttpRequestException || (e is OperationCanceledException && !context.Aborted.IsCancellationRequested))
        {
            throw new ApiException(502, $"this manager cannot reach the built-in registry: {e.Message}. An admin can repair it: skep image up", e);
        }
    }

    [GeneratedRegex(@"^/v2/(?<name>[a-z0-9][a-z0-9._-]*(/[a-z0-9][a-z0-9._-]*)*)/(blobs/(uploads/\?digest=)?sha256:[0-9a-f]{64}|manifests/(?<tag>[A-Za-z0-9_][A-Za-z0-9_.:-]*)(\?deployed)?)\z",
        RegexOptions.NonBacktracking)]
    private static partial Regex Repository();
}
