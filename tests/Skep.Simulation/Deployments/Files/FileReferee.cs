using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Files;

/// <summary>
/// Runs the application of <see cref="NotesFile"/>, which commits rows until it is killed and never closes its database.
/// It must find every row that it has acknowledged, on its disk or in its container.
/// </summary>
/// <param name="usesWal">Whether rows reach a single file only at a checkpoint.</param>
internal sealed class FileReferee(SimulatedCluster cluster, SimulatedJournals journals, bool usesWal, Violated violated)
{
    private const double StartSeconds = 2;

    private readonly HashSet<string> _acknowledged = [];
    private readonly HashSet<Container> _givenUp = [];
    private int _rows;

    public Container? Running => cluster.Containers.FindLast(container => container.IsRunning && IsApplication(container));

    public IReadOnlySet<string> Acknowledged => _acknowledged;

    public void Start()
    {
        cluster.StartupOf = container => IsApplication(container)
            ? new(StartSeconds, () => !journals.Retired.Contains(container.Volumes[0]))
            : null;
        cluster.ContainerStarting += container =>
        {
            if (usesWal && IsApplication(container) && container.Volumes[0].Name == NotesFile.FileVolume)
                journals.InContainers[container] = [];
        };
        cluster.Loop.Start(async () =>
        {
            while (true)
            {
                await cluster.Loop.Delay(cluster.Between(0.1, 1));
                if (Running is { } container && !journals.IsFrozen(container))
                    Commit(container);
            }
        });
    }

    /// <summary>The user was warned that the running task's journal goes with it.</summary>
    public void GiveUpJournal()
    {
        if (Running is not { } container || !journals.InContainers.TryGetValue(container, out var journal))
            return;
        _givenUp.Add(container);
        _acknowledged.ExceptWith(journal);
    }

    private static bool IsApplication(Container container) =>
        container.Volumes.Count > 0 && !container.Service.EndsWith("-skep-seed", StringComparison.Ordinal);

    private void Commit(Container container)
    {
        var (disk, journal) = (container.Volumes[0].Writes, journals.InContainers.GetValueOrDefault(container));
        if (_acknowledged.Except(disk).Except(journal ?? []).ToList() is [var first, ..] lost)
            violated(Invariant.CurrentWrites, $"{container} runs without {lost.Count} rows, such as {first}");
        var row = $"row{++_rows}";
        (journal ?? disk).Add(row);
        if (!_givenUp.Contains(container))
            _acknowledged.Add(row);
        if (journal is not null && cluster.Random.Next(40) == 0)
        {
            disk.AddRange(journal);
            journal.Clear();
        }
    }
}
