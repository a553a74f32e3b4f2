using Skep.EndToEnd.Lab;
using Xunit;
using static Skep.EndToEnd.Lab.FailoverCluster;

namespace Skep.EndToEnd;

/// <summary>The command stops, and the leader cleans up after it. The simulation has every write and every doubt.</summary>
public sealed partial class FailoverTests
{
    private const int CleanupSeconds = 120;

    [Fact]
    public async Task The_leader_rolls_back_for_a_deployer_whose_laptop_sleeps()
    {
        await UndisturbedAsync("deploy --yes");
        await using var relays = HoldingTheFirstUpdate(Deployer, out var held);
        using var laptop = new BackgroundProgram("env", cluster.Skep(Deployer, relays, "m1", await DeploymentWithVariableAsync()));
        await held.WaitAsync(Limit);
        await laptop.SignalAsync("STOP");

        await InHistoryAsync("project shop was rolled back");
        Assert.DoesNotContain("HALF", await InWebAsync("busybox env"), StringComparison.Ordinal);
        var restored = await ObserveAsync();
        Assert.Equal("interrupted", restored.Outcome);

        await laptop.SignalAsync("CONT");
        Assert.NotEqual(0, await laptop.ExitCodeAsync(Limit));
        Assert.Contains("has lost its lock", laptop.Said, StringComparison.Ordinal);
        Assert.Equal(restored.Tasks.Order(), (await ObserveAsync()).Tasks.Order());
        await AssertNothingLeftAsync();
    }

    [Fact]
    public async Task The_leader_leaves_the_deployment_of_a_revoked_user()
    {
        await UndisturbedAsync("deploy --yes");
        await cluster.OwnerAsync("skep access grant former --project shop --pem former");
        await using var relays = HoldingTheFirstUpdate("former", out var held);
        await KillAsync(cluster.Skep("former", relays, "m1", await DeploymentWithVariableAsync()), held);
        await cluster.OwnerAsync("skep access revoke former");

        await InHistoryAsync("project shop was not rolled back");
        Assert.Contains("credential was revoked", await cluster.OwnerAsync("skep status shop || true"), StringComparison.Ordinal);
        Assert.Contains("HALF=applied", await InWebAsync("busybox env"), StringComparison.Ordinal);
        await UndisturbedAsync("deploy --yes");
    }

    [Fact]
    public async Task The_leader_starts_the_service_of_a_killed_backup()
    {
        await UndisturbedAsync("deploy --yes");
        // The scheduler would be faster.
        await cluster.OwnerAsync("docker service scale --detach skep-volumes_scheduler=0");
        try
        {
            await using var relays = HoldingTheFirstUpdate(Admin, out var held);
            await KillAsync(cluster.Skep(Admin, relays, "m1", "volume backup --yes shop_data"), held);

            await InHistoryAsync("service shop_web was started again");
            await Eventually.SeeAsync("shop_web", 60, () => cluster.OnAsync("m4", $"echo {Web}"), container => container.Length > 0);
        }
        finally
        {
            await cluster.OwnerAsync("docker service scale --detach skep-volumes_scheduler=1");
        }
        await cluster.OwnerAsync("skep volume backup --yes shop_data");
    }

    [Fact]
    public async Task Each_manager_has_the_leader_refuse_a_stale_token()
    {
        await UndisturbedAsync("deploy --yes");
        await using var relays = cluster.Relays(Admin);
        foreach (var manager in Managers)
        {
            string[] variables = [$"DOCKER_HOST={relays.AddressOf(manager)}", "DOCKER_CUSTOM_HEADERS=Skep-Leases=gone=token"];
            var result = await Command.Run("env", cluster.Skep(Admin, variables, "restart --yes"), Limit);
            Assert.Contains("this command's lock has expired", result.Err, StringComparison.Ordinal);
        }
    }

    private static async Task KillAsync(string[] command, Task held)
    {
        using var program = new BackgroundProgram("env", command);
        await held.WaitAsync(Limit);
        await program.SignalAsync("KILL");
    }

    /// <summary>The override file is outside the build context, because a new image on a volume is not rolled back.</summary>
    private async Task<string> DeploymentWithVariableAsync()
    {
        await File.WriteAllTextAsync($"{cluster.Machines.Home}/half.yaml", "services: { web: { environment: [HALF=applied] } }");
        return "deploy --yes -f compose.yaml -f ../half.yaml";
    }

    /// <summary>The first update of a service takes effect, and the command gets no answer to it.</summary>
    private ManagerRelays HoldingTheFirstUpdate(string user, out Task held)
    {
        var update = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        held = update.Task;
        return cluster.Relays(user, write =>
            write.IsAnswered && write.Line.StartsWith("POST /services/", StringComparison.Ordinal)
            && write.Line.Contains("/update", StringComparison.Ordinal) && update.TrySetResult()
                ? Task.Delay(TimeSpan.FromSeconds(3))
                : null);
    }

    private Task<string> InHistoryAsync(string words) => Eventually.SeeAsync(words, CleanupSeconds,
        () => cluster.OwnerAsync("skep history --since 3m"), history => history.Contains(words, StringComparison.Ordinal));
}
