using Skep.Client;
using Skep.Docker;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Interruptions;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;
using Skep.Stacks.Engine;
using Skep.View.Health;
using Skep.Volumes;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Kills a volume command after each of its steps in turn, or loses each of its writes. No other command follows.</summary>
public sealed class KilledVolumeCommandTests
{
    private const string Backup = "volume backup app_data";

    private static readonly ComposeFile s_file = new([Scenario.Db]);

    [Fact]
    public void The_leader_starts_the_services_of_a_killed_backup() => LostWriteTests.AssertNone(KillEach(Backup, _ => { }));

    [Theory]
    [Trait("Category", "slow")]
    [InlineData("volume move app_data h4")]
    [InlineData("volume restore app_data")]
    [InlineData("volume restore app_data --to h4")]
    public void The_leader_starts_the_services_unless_their_data_is_half_restored(string command) =>
        LostWriteTests.AssertNone(KillEach(command, _ => { }));

    [Fact]
    [Trait("Category", "slow")]
    public void Services_stay_stopped_and_are_reported_if_the_credential_was_revoked() =>
        LostWriteTests.AssertNone(KillEach(Backup, leader => leader.IsRevoked = true));

    [Fact]
    public void A_leader_that_starts_no_services_is_caught() =>
        Assert.Equal(Promise.RolledBack, KillEach(Backup, leader => leader.IsEnabled = false)?.Invariant);

    [Theory]
    [Trait("Category", "slow")]
    [InlineData(false)]
    [InlineData(true)]
    public void A_backup_survives_the_loss_of_each_write(bool isStock)
    {
        // Without any manager, the connection to the helpers breaks too.
        Outage[] outages = [Outage.Crash, Outage.StandIn, Outage.Silence, Outage.Election];
        for (var (write, writes) = (1, 1); write <= writes; write++)
        {
            foreach (var loss in Enum.GetValues<Loss>())
            {
                var lost = new LostWrite(write, loss, outages[(write + (int)loss) % outages.Length]);
                LostWriteTests.AssertNone(Run(isStock, async (world, app, _) =>
                {
                    var process = await RunAsync(new(world, Backup) { Lost = lost }, Backup);
                    await world.Cluster.Loop.Delay(TimeSpan.FromSeconds(30));
                    writes = Math.Max(writes, process.Managers.Writes - 1);
                    Assert.Equal((lost, "", true, 2), (lost, process.Error, app.Runs, world.Storage.SnapshotsOf("app_data").Count));
                }));
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deployment_starts_stopped_services_only_once_it_is_approved(bool isStock) =>
        LostWriteTests.AssertNone(Run(isStock, async (world, app, leader) =>
        {
            bool IsPaused() => world.Cluster.FindService("app_db")!.Spec.Annotations.Labels.ContainsKey(VolumeLabels.Pause);
            async Task<string> DeployAsync(bool approves)
            {
                var process = new VolumeProcess(world, "deploy");
                await process.RunAsync((context, cancellation) => new DeployEngine(context.Deploy).DeployAsync(s_file.Deployment, new()
                {
                    Volumes = new VolumeAccess(context),
                    Approve = (_, _) => approves ? Task.CompletedTask : throw new CommandException("declined"),
                }, cancellation));
                return process.Error;
            }
            leader.IsEnabled = false;
            Assert.Equal("", await DeployAsync(approves: true));
            for (var step = 1; !IsPaused(); step++)
                await RunAsync(new(world, Backup) { FaultAfter = step, Fault = process => process.Kill() }, Backup);

            Assert.Equal("declined", await DeployAsync(approves: false));
            Assert.True(IsPaused());
            Assert.Equal("", await DeployAsync(approves: true));
            Assert.True(app.Runs && !IsPaused());
        }));

    private static Violation? KillEach(string command, Action<SimulatedRecovery> prepare)
    {
        var (isKilled, pauses, violation) = (true, 0, default(Violation));
        for (var step = 1; isKilled && violation is null; step++)
        {
            violation = Run(isStock: false, async (world, app, leader) =>
            {
                prepare(leader);
                isKilled = false;
                await RunAsync(new(world, command) { FaultAfter = step, Fault = process => isKilled = Kill(process) }, command);
                var labels = world.Cluster.ServicesOf(Application.Project)
                    .SelectMany(service => service.Spec.Annotations.Labels.Keys).ToList();
                var isInDoubt = labels.Contains(VolumeLabels.Restoring) || leader.IsRevoked;
                await world.Cluster.Loop.Delay(TimeSpan.FromMinutes(2));

                var problems = leader.ProblemsOf(Application.Project);
                var (notes, isPaused) = (leader.Notes.ConvertAll(note => note.What), labels.Contains(VolumeLabels.Pause));
                pauses += isPaused ? 1 : 0;
                var isReported = notes.Contains(RecoveryNote.NotStarted) && !notes.Contains(RecoveryNote.Started)
                    && problems.Any(problem => problem.Cause == Cause.PausedForData || problem.Cause == Cause.RestoreIncomplete);
                var isStarted = app.Runs && (!isPaused || notes.Contains(RecoveryNote.Started));
                var promise = isInDoubt && isPaused ? (isReported ? null : Promise.InDoubt) : (isStarted ? null : Promise.RolledBack);
                var reports = leader.Notes.Select(note => $"{note}").Concat(problems.Select(problem => problem.Text));
                if (promise is not null)
                    world.Cluster.Loop.Fail(promise, $"step {step}: {string.Join("; ", reports)}");
                world.Referee.CheckWrites();
            });
        }
        Assert.True(violation is not null || pauses > 0);
        return violation;
    }

    private static bool Kill(VolumeProcess process)
    {
        process.Kill();
        return true;
    }

    private static async Task<VolumeProcess> RunAsync(VolumeProcess process, string command)
    {
        await process.RunAsync((context, cancellation) => VolumeCommands.RunAsync(command, context, cancellation));
        return process;
    }

    private static Violation? Run(bool isStock, Func<VolumeWorld, Application, SimulatedRecovery, Task> script)
    {
        var loop = new EventLoop();
        using var trace = new StringWriter();
        var cluster = new SimulatedCluster(loop, new Random(1), new Trace(loop, trace), 4);
        var world = new VolumeWorld(cluster, isStock, new VolumeMutant(), loop.Fail);
        var (app, leader) = (new Application(world), new SimulatedRecovery(cluster, world.Api) { Volumes = world, IsEnabled = !isStock });
        loop.RunToEnd(async () =>
        {
            await cluster.StartAsync();
            await app.StartAsync();
            await world.EnableBackupsAsync();
            await loop.Delay(TimeSpan.FromSeconds(30));
            await RunAsync(new(world, "the first backup"), $"volume backup --project {Application.Project}");
            world.Referee.AllowOtherData(Application.Volumes);
            await script(world, app, leader);
        }, TimeSpan.FromHours(1));
        return loop.Failure?.With(trace);
    }
}
