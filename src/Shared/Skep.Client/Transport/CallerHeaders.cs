using Skep.Docker.Access;

namespace Skep.Client.Transport;

/// <summary>Adds to each request the headers that say who sends it, and in which namespace.</summary>
internal sealed class CallerHeaders(IReadOnlyDictionary<string, string> headers, HttpMessageHandler connections) : DelegatingHandler(connections)
{
    /// <summary>Those that the docker command sends too, such as a token, and the namespace that SKEP_NAMESPACE names.</summary>
    public static Dictionary<string, string> OfUser()
    {
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in Stored() ?? [])
            headers[name] = value;
        foreach (var header in (Environment.GetEnvironmentVariable("DOCKER_CUSTOM_HEADERS") ?? "").Split(','))
        {
            if (header.Trim('"').Split('=', 2, StringSplitOptions.TrimEntries) is [var name, var value])
                headers[name] = value;
        }
        if (Environment.GetEnvironmentVariable("SKEP_NAMESPACE") is { Length: > 0 } space)
            headers[Permit.NamespaceHeader] = space;
        return headers;
    }

    public static Dictionary<string, string> Of(Permit permit) => permit == Permit.All ? []
        : permit.Namespace.Length == 0 ? new() { [Permit.RoleHeader] = permit.RoleName }
        : new() { [Permit.RoleHeader] = permit.RoleName, [Permit.NamespaceHeader] = permit.Namespace };

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        var answer = await base.SendAsync(request, cancellationToken);
        // The first request is a ping. A manager that passes over the header would do all later ones in the whole cluster.
        if (headers.TryGetValue(Permit.NamespaceHeader, out var space) && request.RequestUri!.AbsolutePath == "/_ping" && answer.IsSuccessStatusCode && !answer.Headers.Contains(Permit.NamespaceHeader))
        {
            answer.Dispose();
            throw new CommandException(
                $"cannot use namespace {space}: this manager does not support namespaces. It is Docker's own, or "
                + "its skepd needs an upgrade");
        }
        return answer;
    }

    private static Dictionary<string, string>? Stored()
    {
        try
        {
            return DockerSettings.Read<Types.CommandConfig>(Path.Combine(DockerSettings.Folder, DockerSettings.ConfigFile))?.HttpHeaders;
        }
        catch (Exception e) when (e is CommandException or IOException or UnauthorizedAccessException)
        {
            // The docker command also goes on without its settings.
            return null;
        }
    }
}
