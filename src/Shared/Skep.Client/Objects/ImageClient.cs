using System.Text.Json.Nodes;

namespace Skep.Client.Objects;

/// <summary>The images of one engine. Their names stand in paths as they are, with their slashes.</summary>
public sealed class ImageClient(DockerApi api)
{
    public Task<IReadOnlyList<Types.ImageSummary>> ListAsync(CancellationToken cancellation, params Filter[] filters) =>
        api.ListAsync<Types.ImageSummary>("/images/json", cancellation, filters);

    /// <summary>What an image declares, such as its Volumes, Cmd and User.</summary>
    public async Task<JsonNode?> ConfigAsync(string name, CancellationToken cancellation) =>
        (await api.GetAsync($"/images/{name}/json", cancellation))["Config"];

    public Task TagAsync(string name, string repository, string tag, CancellationToken cancellation) =>
        api.PostAsync($"/images/{name}/tag?repo={Uri.EscapeDataString(repository)}&tag={tag}", cancellation);

    /// <exception cref="CommandException">The engine reports an error, which is then its last message.</exception>
    public async Task PushAsync(string repository, string tag, RegistryCredentials credentials, CancellationToken cancellation)
    {
        using var body = new ByteArrayContent([]) { Headers = { { "X-Registry-Auth", credentials.Header } } };
        var messages = await api.UploadAsync($"/images/{repository}/push?tag={tag}", body, cancellation);
        if (messages.TrimEnd().Split('\n')[^1] is ['{', ..] last && JsonNode.Parse(last)?["errorDetail"]?["message"] is { } error)
            throw new CommandException($"{error}");
    }

    /// <summary>Pulls an image unless the engine has it.</summary>
    /// <param name="registryAuth">The value of X-Registry-Auth; empty for none.</param>
    /// <exception cref="CommandException">The engine does not have it afterwards.</exception>
    public async Task EnsureAsync(string name, string registryAuth, CancellationToken cancellation)
    {
        try
        {
            await ConfigAsync(name, cancellation);
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            // Without a tag, an engine pulls all of them.
            var tag = name.Split('/')[^1].Contains(':') ? "" : "&tag=latest";
            using var body = new ByteArrayContent([]) { Headers = { { "X-Registry-Auth", registryAuth } } };
            await api.UploadAsync($"/images/create?fromImage={Uri.EscapeDataString(name)}{tag}", body, cancellation);
            await ConfigAsync(name, cancellation);
        }
    }

    public Task SaveAsync(string name, PartWriter write, CancellationToken cancellation) =>
        api.DownloadAsync($"/images/get?names={Uri.EscapeDataString(name)}", write, cancellation);

    /// <returns>The engine's messages, which may report an error.</returns>
    public Task<string> LoadAsync(HttpContent archive, CancellationToken cancellation) =>
        api.UploadAsync("/images/load?quiet=1", archive, cancellation);

    /// <summary>Removes a name, and the image with its last one, unless it is gone already.</summary>
    public Task EnsureDeletedAsync(string name, CancellationToken cancellation, bool keepsParents = false) =>
        api.EnsureDeletedAsync($"/images/{name}{(keepsParents ? "?noprune=1" : "")}", cancellation);
}
