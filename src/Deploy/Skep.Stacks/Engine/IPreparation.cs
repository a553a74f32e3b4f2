using Skep.Planning;

namespace Skep.Stacks.Engine;

/// <summary>A change outside the project that a deployment needs first, such as a pushed image or the reverse proxy.</summary>
public interface IPreparation
{
    /// <summary>Its lines in the plan.</summary>
    /// <exception cref="CommandException">It cannot be done. Nothing was changed yet.</exception>
    Task<IEnumerable<string>> PlanAsync(DeployPlan plan, CancellationToken cancellation);

    /// <summary>Runs after each approved plan, so a second call must do only what is left.</summary>
    Task RunAsync(DeployPlan plan, CancellationToken cancellation);

    /// <summary>Runs if the release is not deployed in the end, also after a partial run. It reports its own failures.</summary>
    Task UndoAsync() => Task.CompletedTask;
}
