using Skep.View;

namespace Skep.Volumes.Helpers;

/// <summary>A running helper. Its errors name its node, and no request outlasts that node.</summary>
internal sealed class Helper(VolumeContext context, Types.Node node, IHelperConnection connection) : IAsyncDisposable
{
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromMinutes(5);

    public Types.Node Node => node;

    public HelperAddress Address => connection.Address;

    public static async Task<Helper> StartAsync(VolumeContext context, HelperSpec spec, CancellationToken cancellation)
    {
        context.Show($"starting a helper container on {spec.Node.Description.Hostname}");
        var folders = await FolderCheck.RunAsync(context, spec, cancellation);
        var helper = new Helper(context, spec.Node, await NodeWatch.DuringAsync(
            context, [spec.Node], stop => context.Helpers.StartAsync(spec, stop), cancellation));
        try
        {
            await folders.ConfirmAsync(helper, cancellation);
            return helper;
        }
        catch
        {
            await helper.DisposeAsync();
            throw;
        }
    }

    /// <summary>Looks at volumes that a node has. A missing one would be created.</summary>
    public static async Task<DiskReport> InspectAsync(
        VolumeContext context, Types.Node node, IEnumerable<Types.Mount> volumes, CancellationToken cancellation)
    {
        await using var helper = await StartAsync(context, new(node) { Volumes = [.. volumes.Select(HelperSpec.MountOf)] }, cancellation);
        return await helper.AskAsync(new HelperRequest.Inspect(), cancellation);
    }

    /// <summary>The API hands out no secret, so a helper reads them.</summary>
    /// <returns>Their contents, in the same order.</returns>
    public static async Task<List<string>> ReadSecretsAsync(
        VolumeContext context, Types.Node node, IReadOnlyList<Types.SecretReference> secrets, CancellationToken cancellation)
    {
        var contents = new List<string>();
        if (secrets.Count == 0)
            return contents;
        await using var helper = await StartAsync(context, new(node) { Secrets = secrets }, cancellation);
        foreach (var secret in secrets)
            contents.Add(await helper.AskAsync(new HelperRequest.ReadSecret(Path.GetFileName(secret.File!.Name)), cancellation));
        return contents;
    }

    /// <param name="activity">Shown with the bytes that are done.</param>
    public Task<TReply> AskAsync<TReply>(HelperRequest<TReply> request, CancellationToken cancellation, string? activity = null)
    {
        if (activity is null)
            return AskAsync(request, new HelperListener(), cancellation);
        context.Show(activity);
        void Show(long done, long total) =>
            context.Show($"{activity}: {Quantities.Size(Math.Min(done, total))} of {Quantities.Size(total)}");
        return AskAsync(request, new HelperListener(Show), cancellation);
    }

    public Task<TReply> AskAsync<TReply>(
        HelperRequest<TReply> request, HelperListener listener, CancellationToken cancellation) =>
        NodeWatch.DuringAsync(context, [node], async stop =>
        {
            if (request is HelperRequest.OpenRepository { Writes: true } or HelperRequest.Forget)
                await RefuseDuringRecoveryAsync(stop);
            try
            {
                return await connection.AskAsync(request, listener, stop);
            }
            catch (Exception e) when (e is CommandException or IOException)
            {
                var reason = e is IOException
                    ? $"the connection to the helper container was lost ({e.Message.TrimEnd('.')})"
                    : e.Message;
                throw new CommandException($"{node.Description.Hostname}: {reason}");
            }
        }, cancellation);

    /// <summary>For a cleanup, whose failure loses nothing and must not hide the result.</summary>
    public async Task TryAsync<TReply>(HelperRequest<TReply> request, string failure)
    {
        using var limit = new CancellationTokenSource(CleanupTimeout, context.Clock);
        try
        {
            await AskAsync(request, limit.Token);
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            context.Report($"note: {failure} ({e.Message}). Only a cleanup step failed, which loses no data");
        }
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private async Task RefuseDuringRecoveryAsync(CancellationToken cancellation)
    {
        if ((await context.Api.Swarm.FindAsync(cancellation))?.Spec.Labels?.GetValueOrDefault(VolumeLabels.Recovery) is not { } recovery)
            return;
        throw new CommandException(recovery == VolumeLabels.Drill
            ? "this cluster is a test copy from skep cluster recover --drill, "
                + "and must not change the real cluster's backups"
            : "this cluster makes no backups until its recovery is finished. Run the same skep cluster recover again");
    }
}
