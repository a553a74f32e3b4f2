namespace Skep.Client.Objects;

/// <summary>Join tokens with limits.</summary>
public sealed class TokenClient(DockerApi api)
{
    private const string Path = "/skep/tokens";

    /// <returns>Null if the managers are stock's, or older than 0.4.0.</returns>
    public async Task<IReadOnlyList<Types.NodeToken>?> ListAsync(CancellationToken cancellation)
    {
        try
        {
            return await api.ListAsync<Types.NodeToken>(Path, cancellation);
        }
        catch (DockerException e) when (e.Error == DockerError.UnknownRoute)
        {
            return null;
        }
    }

    public async Task<Types.NodeToken> CreateAsync(Types.NodeTokenSpec spec, CancellationToken cancellation) =>
        (await api.AskAsync<Types.NodeTokenSpec, Types.NodeToken>($"{Path}/create", spec, cancellation))!;

    /// <param name="nodeIds">Its nodes to remove, at most <see cref="Types.NodeTokenRevocation.MaxNodes"/>.</param>
    public Task RevokeAsync(string name, IEnumerable<string> nodeIds, CancellationToken cancellation) =>
        api.SendAsync(
            $"{Path}/{Uri.EscapeDataString(name)}/revoke", new Types.NodeTokenRevocation { NodeIDs = [.. nodeIds] }, cancellation);
}
