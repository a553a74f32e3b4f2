using Skep.Planning;
using Skep.Planning.Databases;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>
/// Carries out a plan's <see cref="FileMove"/>s, just before the first step that would stop a service with such a file.
/// That is a point of no return: the former specs cannot start any more, and the folder may get new rows.
/// </summary>
internal sealed class FileMoving(DeployPlan plan, ClusterFacts before, IVolumeAccess? access, Leases leases)
{
    private readonly List<FileMove> _pending = [.. plan.FileMoves];
    private readonly List<FileMove> _begun = [];

    /// <summary>The names of the services that an undo must leave as they are.</summary>
    public IEnumerable<string> Kept => Irreversible.SelectMany(move => move.Users);

    /// <summary>For the error of a deployment that has failed.</summary>
    public IEnumerable<string> Notes => Irreversible.Select(move =>
        $"{move.From.Target} has left the volume {move.From.Source} for {move.Folder.Source}, which cannot be rolled back. "
        + $"No data is lost, but {move.Service.Name} may not run: correct the project, keep its new mount, and deploy again");

    /// <summary>Without a service, there is no former spec to return to.</summary>
    private IEnumerable<FileMove> Irreversible => _begun.Where(move => move.Users.Any(name => before.FindService(name) is not null));

    /// <returns>Whether files were moved, so that their services are down until the step is applied.</returns>
    /// <exception cref="CommandException">It has failed. A repeat continues.</exception>
    public async Task<bool> RunBeforeAsync(ServiceStep step, VolumeSeeding seeding, CancellationToken cancellation)
    {
        var affected = step.RemovesFirst.Select(service => service.Spec.Name).Append(step.Name);
        var due = _pending.Find(move => move.Users.Intersect(affected).Any() || step.Wanted.Data.Contains(move.Folder.Source));
        if (due is null)
            return false;
        // A container that is killed for one file would lose the journals of its others.
        var moves = _pending.FindAll(move => move.Node.Id == due.Node.Id);
        _pending.RemoveAll(moves.Contains);
        if (access is null)
            throw new CommandException($"cannot copy {due}: only an admin's skep deploy can do that");
        foreach (var receiver in plan.Services.Where(other => moves.Exists(move => move.Service.Name == other.Name)))
            await seeding.RunAsync(receiver, cancellation);
        await leases.KeepAsync(cancellation);
        await using var renewal = leases.Renew(cancellation);
        await access.MoveFilesAsync(moves, before.FindNode(due.Node.Id)!, () => _begun.AddRange(moves), renewal.Token);
        return true;
    }
}
