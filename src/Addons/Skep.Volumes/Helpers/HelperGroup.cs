namespace Skep.Volumes.Helpers;

/// <summary>Helpers that start and end together.</summary>
internal sealed class HelperGroup : IAsyncDisposable
{
    private readonly List<Task<Helper>> _starts;

    private HelperGroup(List<Task<Helper>> starts) => _starts = starts;

    /// <exception cref="CommandException">It has not started.</exception>
    public Helper this[int index] => _starts[index].GetAwaiter().GetResult();

    /// <summary>Starts them at the same time, and waits until each runs or has failed.</summary>
    public static async Task<HelperGroup> StartAsync(
        VolumeContext context, IEnumerable<HelperSpec> specs, CancellationToken cancellation)
    {
        var group = new HelperGroup([.. specs.Select(spec => Helper.StartAsync(context, spec, cancellation))]);
        await Task.WhenAny(Task.WhenAll(group._starts));
        return group;
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(
        _starts.Where(start => start.IsCompletedSuccessfully).Select(async start => await (await start).DisposeAsync()));
}
