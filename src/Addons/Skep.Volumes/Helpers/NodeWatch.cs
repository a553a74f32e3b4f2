namespace Skep.Volumes.Helpers;

/// <summary>Ends what waits for nodes when one of them is lost. A node that is lost says nothing, so everything that waits for it would wait for ever.</summary>
internal static class NodeWatch
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <param name="work">Gets a token that is cancelled when a node is lost.</param>
    /// <exception cref="CommandException">A node was lost.</exception>
    public static async Task<T> DuringAsync<T>(DockerApi api, IReadOnlyList<Types.Node> nodes, Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var working = work(end.Token);
        var watching = LostAsync(api, nodes, end.Token);
        var lost = await Task.WhenAny((Task)working, watching) == watching && watching.IsCompletedSuccessfully ? await watching : null;
        await end.CancelAsync();
        try
        {
            return await working;
        }
        catch (Exception e) when (lost is not null && e is CommandException or IOException or OperationCanceledException)
        {
            throw new CommandException($"{lost} was lost{(e is CommandException ? $". {e.Message}" : "")}");
        }
    }

    /// <returns>The first node that is lost.</returns>
    private static async Task<string> LostAsync(DockerApi api, IReadOnlyList<Types.Node> nodes, CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(Pause, cancellation);
            try
            {
                foreach (var node in nodes)
                {
                    if ((await api.ReadAsync<Types.Node>($"/nodes/{node.ID}", cancellation)).Status.State != "ready")
                        return node.Description.Hostname;
                }
            }
            catch (CommandException)
            {
                // Without an answer of the managers, such as while their leader changes, no node counts as lost.
            }
        }
    }
}
