using Skep.Stacks.Engine;

namespace Skep.Volumes.Scheduling;

/// <summary>Writes and reads <see cref="BackupOrder"/> records.</summary>
public sealed class BackupOrders(DeployContext context)
{
    /// <summary>The command of an order that has ended so long ago was killed.</summary>
    private static readonly TimeSpan s_maxAge = TimeSpan.FromMinutes(10);

    private readonly DockerApi _api = context.Api;

    /// <summary>Places an order, and waits for its end.</summary>
    /// <param name="timeout">How long the scheduler may take to begin.</param>
    public async Task<BackupOrder> PlaceAsync(BackupOrder order, TimeSpan timeout, CancellationToken cancellation)
    {
        var spec = new Types.ConfigSpec
        {
            Name = RecordLabels.NameOf(order.Project, $"{RecordLabels.Backup}-{context.NewId()}"),
            Labels = order.ToLabels(),
            Data = "A running skep volume backup waits for the scheduler.\n"u8.ToArray(),
        };
        var id = await CreateAsync(spec);
        try
        {
            for (var poller = new Poller(context.Clock) { Interval = TimeSpan.FromSeconds(1) }; !order.HasEnded;)
            {
                var isWaiting = order.State == BackupOrderState.Waiting;
                if (poller.Elapsed > (isWaiting ? timeout : BackupScheduler.RunTimeout))
                {
                    throw new CommandException("the backup scheduler has not made the backup in time. "
                        + "An admin can start or upgrade it: skep volume enable-backups");
                }
                context.Progress.Waiting(
                    isWaiting ? "waiting for the backup scheduler" : $"backing up {string.Join(", ", order.Volumes)}");
                await poller.NextAsync(cancellation);
                order = BackupOrder.Parse((await _api.Configs.GetAsync(id, cancellation)).Spec.Labels) ?? order;
            }
            return order;
        }
        finally
        {
            await _api.Configs.EnsureDeletedAsync(id, CancellationToken.None);
        }
    }

    /// <summary>The oldest open order of each deployer and namespace. It removes abandoned ones.</summary>
    internal async Task<List<OpenOrder>> ListOpenAsync(CancellationToken cancellation)
    {
        var open = new OrderedDictionary<string, OpenOrder>();
        var configs = await _api.Configs.ListAsync(cancellation, Filter.Label(RecordLabels.Kind, RecordLabels.Backup));
        foreach (var config in configs.OrderBy(config => config.CreatedAt))
        {
            var name = config.Spec.Name;
            if (BackupOrder.Parse(config.Spec.Labels) is { HasEnded: false } order)
                open.TryAdd(name.Split('@') is [_, var space] ? $"@{space}" : order.Project,
                    new(config.ID, order, [.. order.Volumes.Select(volume => NamespaceVolumes.OnEngines(volume, name))]));
            else if (context.Clock.GetUtcNow() - config.UpdatedAt?.ToDateTimeOffset() > s_maxAge)
                await _api.Configs.EnsureDeletedAsync(config.ID, cancellation);
        }
        return [.. open.Values];
    }

    internal Task NoteAsync(
        OpenOrder open, BackupOrderState state, IReadOnlyList<string> snapshots, CancellationToken cancellation)
    {
        var order = open.Order with { State = state, Snapshots = snapshots };
        return _api.Configs.UpdateAsync(open.Id, spec => spec.Labels = order.ToLabels(), cancellation);
    }

    /// <summary>After a lost answer, the scheduler may have changed the labels. But no other order has this random name.</summary>
    private Task<string> CreateAsync(Types.ConfigSpec spec) => _api.CreateAsync("/configs/create", spec, CancellationToken.None,
        findId: async () => (await _api.Configs.FindByNameAsync(spec.Name, CancellationToken.None))?.ID);
}

/// <param name="Volumes">Their names on the engines.</param>
internal sealed record OpenOrder(string Id, BackupOrder Order, IReadOnlyList<string> Volumes);
