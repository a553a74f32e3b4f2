using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;
using Skep.Volumes.Moving;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Stops a restore after each of its steps in turn, and checks what <c>VolumePhase</c> says of the result.</summary>
public sealed class RestorePhaseTests
{
    private const string Volume = "app_data";
    private const string LateWrite = "written after the backup";

    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(30);

    private enum Result
    {
        RunsOnFormerData,
        StaysStopped,
        RunsOnRestoredData,
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restore_in_place_that_is_killed_in_its_swap_starts_nothing_until_it_is_repeated(bool isStock) => Assert.Equal(
        [Result.RunsOnFormerData, Result.StaysStopped, Result.RunsOnRestoredData],
        ResultsOf($"volume restore {Volume}", isStock, process => process.Kill()));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_killed_restore_to_another_node_has_either_not_happened_or_is_complete(bool isStock) => Assert.Equal(
        [Result.RunsOnFormerData, Result.RunsOnRestoredData],
        ResultsOf($"volume restore {Volume} --to h4", isStock, process => process.Kill()));

    [Fact]
    public void An_interrupted_restore_finishes_its_swap() => Assert.Equal(
        [Result.RunsOnFormerData, Result.RunsOnRestoredData],
        ResultsOf($"volume restore {Volume}", isStock: false, process => process.Interrupt()));

    /// <returns>The results from the first step to the last, without those that repeat the one before.</returns>
    private static List<Result> ResultsOf(string command, bool isStock, Action<VolumeProcess> fault)
    {
        var results = new List<Result>();
        for (var step = 1; Try(command, isStock, fault, step) is { } result; step++)
        {
            if (results is not [.., var last] || last != result)
                results.Add(result);
        }
        return results;
    }

    /// <returns>Null if the command has fewer steps.</returns>
    private static Result? Try(string command, bool isStock, Action<VolumeProcess> fault, int step)
    {
        var loop = new EventLoop();
        var cluster = new SimulatedCluster(loop, new Random(1), new Trace(loop, null), 4);
        var world = new VolumeWorld(cluster, isStock, new VolumeMutant(), (invariant, message) => loop.Fail(invariant, message));
        var app = new Application(world);
        var (hasStruck, result) = (false, Result.StaysStopped);
        Task RunAsync(string line, VolumeProcess? process = null) =>
            (process ?? new(world, line)).RunAsync((context, cancellation) => VolumeCommands.RunAsync(line, context, cancellation));
        void Strike(VolumeProcess process)
        {
            hasStruck = true;
            fault(process);
        }

        loop.RunToEnd(async () =>
        {
            await cluster.StartAsync();
            await app.StartAsync();
            await world.EnableBackupsAsync();
            await loop.Delay(s_settling);
            await RunAsync($"volume backup --project {Application.Project}");
            world.Referee.Acknowledge(world.Referee.CurrentOf(Volume)!, LateWrite);
            world.Referee.AllowOtherData(Application.Volumes);

            await RunAsync(command, new(world, command) { FaultAfter = step, Fault = Strike });
            await new VolumeProcess(world, "the next command")
                .RunAsync((context, cancellation) => new PauseRecovery(context).RunAsync(volumes: null, cancellation));
            await loop.Delay(s_settling);
            if (app.Runs)
            {
                var used = app.Running.SelectMany(container => container.Volumes).First(copy => copy.Name == Volume);
                result = used.Writes.Contains(LateWrite) ? Result.RunsOnFormerData : Result.RunsOnRestoredData;
            }
            else
            {
                await RunAsync(command);
                Assert.True(app.Runs, $"the repeated restore has not started the services, after step {step}");
            }
            Assert.Contains(world.Disks.CopiesOf(Volume), copy => copy.Contains(LateWrite));
        }, TimeSpan.FromHours(1));
        Assert.True(loop.Failure is null, $"after step {step}: {loop.Failure}");
        return hasStruck ? result : null;
    }
}
