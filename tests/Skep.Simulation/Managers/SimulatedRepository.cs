using Google.Protobuf;
using Skep.Errands.Repositories;
using Skep.Leader.Errands;
using static Skep.Wire.FollowedRepository;

namespace Skep.Simulation.Managers;

/// <summary>A repository that is slow and sometimes away. Every third commit is broken.</summary>
internal sealed class SimulatedRepository(World world, Random random, TimeProvider time) : IRepositories
{
    public static Wire.FollowedRepository? In(State.ClusterState state) => state.Secrets.Values.Select(secret => Of(secret.Spec.Annotations)).FirstOrDefault(followed => followed is not null);

    /// <summary>What is not right yet after the faults, or null.</summary>
    public static string? Missing(World world) => In(world.Witness.State) is { } followed && !Wire.AutomationLabels.IsPaused(world.Witness.State.Cluster)
        && (followed[CommitLabel], followed[StateLabel]) != ($"{world.Commits}", world.Commits % 3 == 0 ? Failed : Deployed) ? $"the head is {world.Commits}, and {followed.Describe()}" : null;

    public async Task<string> HeadAsync(ByteString settings, CancellationToken cancellation)
    {
        await WorkAsync(1, cancellation);
        return $"{(!world.AutomationRests && random.Next(4) == 0 ? ++world.Commits : world.Commits)}";
    }

    public async Task<(bool Runs, string Why)> DeployAsync(ByteString settings, string commit, CancellationToken cancellation)
    {
        world.Faults.Add("deployments of commits");
        await WorkAsync(10, cancellation);
        return (int.Parse(commit, System.Globalization.CultureInfo.InvariantCulture) % 3 != 0, "");
    }

    private async Task WorkAsync(int seconds, CancellationToken cancellation)
    {
        await Work.Pause.ForAsync(TimeSpan.FromSeconds(seconds) * random.NextDouble(), time, cancellation);
        cancellation.ThrowIfCancellationRequested();
        if (!world.AutomationRests && random.Next(10) == 0)
            throw new ErrandException("the repository does not answer");
    }
}
