using System.Text.Json.Nodes;

namespace Skep.Client.Objects;

/// <summary>A command in a container, from <see cref="ContainerClient.CreateExecAsync"/>.</summary>
public sealed class ExecClient(DockerApi api, string id)
{
    public string Id => id;

    /// <summary>Starts the command, and returns its output.</summary>
    public Task<Stream> StartAsync(CancellationToken cancellation) => api.FollowAsync($"/exec/{id}/start", cancellation, new JsonObject());

    /// <summary>Starts the command, and returns a connection to its input too.</summary>
    public Task<Stream> AttachAsync(CancellationToken cancellation) =>
        api.AttachAsync($"/exec/{id}/start", cancellation, new JsonObject { ["Detach"] = false });

    public Task ResizeAsync(int columns, int rows, CancellationToken cancellation) =>
        api.PostAsync(FormattableString.Invariant($"/exec/{id}/resize?h={rows}&w={columns}"), cancellation);

    /// <returns>Null until the command has ended.</returns>
    public async Task<int?> ExitCodeAsync(CancellationToken cancellation) =>
        (int?)(await api.GetAsync($"/exec/{id}/json", cancellation))["ExitCode"];
}
