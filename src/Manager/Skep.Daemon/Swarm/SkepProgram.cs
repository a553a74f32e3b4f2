using System.Diagnostics;
using Google.Protobuf;
using Skep.Client;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Errands.Recovery;
using Skep.Errands.Repositories;
using Skep.Leader.Errands;

namespace Skep.Daemon.Swarm;

/// <summary>
/// Runs skep for the leader's background jobs. So a deployment is the same as one by hand, and no file of a repository is
/// parsed in the manager's process.
/// </summary>
/// <param name="socket">Where this skepd serves the Docker API; null if it has no unix socket.</param>
/// <param name="hasAccess">See <see cref="IRecovery.HasAccess"/>.</param>
internal sealed class SkepProgram(string? socket, Func<string, bool> hasAccess) : IRepositories, IRecovery
{
    private static readonly TimeSpan s_recoveryTimeout = TimeSpan.FromHours(1);

    public bool HasAccess(string credential) => hasAccess(credential);

    public Task<RecoveryOutcome> RollBackAsync(Permit permit, string project, string digest, CancellationToken cancellation) =>
        RecoverAsync(["release", "--", $"{permit}", project, digest], cancellation);

    public Task<RecoveryOutcome> StartServicesAsync(IReadOnlyList<string> volumes, CancellationToken cancellation) =>
        RecoverAsync(["volumes", "--", .. volumes], cancellation);

    public async Task<string> HeadAsync(ByteString settings, CancellationToken cancellation) =>
        (await RunAsync(settings, ["follow"], TimeSpan.FromMinutes(1), cancellation)).Trim();

    public async Task<(bool Runs, string Why)> DeployAsync(ByteString settings, string commit, CancellationToken cancellation) =>
        (await RunAsync(settings, ["follow", commit], TimeSpan.FromHours(3), cancellation)).Split('\n', 2) is [var state, var why]
            ? (state == Wire.FollowedRepository.Deployed, why)
            : throw new ErrandException("the GitOps deployment ended without reporting a result");

    public Task ConfirmVolumesAsync(IReadOnlyList<string> volumes, CancellationToken cancellation) =>
        RunAsync(ByteString.Empty, ["volume", "confirm", "--background", "--", .. volumes], TimeSpan.FromHours(1), cancellation);

    private async Task<RecoveryOutcome> RecoverAsync(string[] arguments, CancellationToken cancellation) =>
        RecoveryOutcome.Parse(await RunAsync(ByteString.Empty, ["abandoned", .. arguments], s_recoveryTimeout, cancellation));

    private async Task<string> RunAsync(ByteString settings, string[] arguments, TimeSpan limit, CancellationToken cancellation)
    {
        var beside = Path.Combine(AppContext.BaseDirectory, "skep");
        var start = new ProcessStartInfo(File.Exists(beside) ? beside : "skep", arguments);
        // Compose files read variables, and skepd's settings are none of their business.
        foreach (var name in start.Environment.Keys.Where(name => name.Split('_')[0] is "SKEPD" or "DOCKER" or "COMPOSE" or "LISTEN" or "NOTIFY").ToList())
            start.Environment.Remove(name);
        start.Environment.Remove(DockerEndpoint.ManagersVariable);
        start.Environment["DOCKER_HOST"] = socket
            ?? throw new ErrandException(
                "the leader serves no unix socket, which skep needs. Start skepd with -H unix://PATH");
        start.Environment["HOME"] = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        // A process that is killed cannot remove what it has decrypted.
        var folder = Directory.CreateTempSubdirectory("skepd-");
        start.Environment["TMPDIR"] = folder.FullName;
        try
        {
            return await ShellCommand.RunAsync(start, $"on {Environment.MachineName}", limit, cancellation, settings.ToStringUtf8());
        }
        catch (CommandException e)
        {
            throw new ErrandException(e.Message);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
