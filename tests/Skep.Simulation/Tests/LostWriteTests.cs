using System.Text.Json.Nodes;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Interruptions;
using Skep.Simulation.Engine;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Loses each write of a command in turn, while its manager fails, and compares the result with an undisturbed run's.</summary>
public sealed class LostWriteTests
{
    public static MatrixTheoryData<string, bool> Cases => new(Scenario.All.Keys, [false, true]);

    [Fact]
    public void An_update_survives_the_loss_of_each_answer() => Assert.Null(FirstViolation("update", isStock: false, [Loss.Answer]));

    [Theory]
    [Trait("Category", "slow")]
    [MemberData(nameof(Cases))]
    public void A_command_survives_the_loss_of_each_write(string scenario, bool isStock) =>
        AssertNone(FirstViolation(scenario, isStock, Enum.GetValues<Loss>()));

    [Fact]
    public void A_client_that_repeats_an_update_with_the_new_version_is_caught()
    {
        static async Task<ApiResponse> RepeatAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next)
        {
            var response = await next(request);
            if (response.IsSuccess || request.Path.Split('/') is not ["", "services", var id, "update"])
                return response;
            var version = JsonNode.Parse((await next(new("GET", $"/services/{id}"))).Body)!["Version"]!["Index"];
            return await next(request with { Target = $"{request.Path}?version={version}" });
        }
        Assert.Equal(Promise.ExactlyOnce, FirstViolation("update", isStock: false, [Loss.Answer], RepeatAsync)?.Invariant);
    }

    internal static void AssertNone(Violation? violation) =>
        Assert.True(violation is null, $"{violation?.Invariant}: {violation?.Message}");

    private static Violation? FirstViolation(string name, bool isStock, Loss[] losses, Interceptor? mutant = null)
    {
        var (scenario, outages) = (Scenario.All[name], Enum.GetValues<Outage>());
        var (expected, writes) = ("", 0);
        Violation? Run(LostWrite? lost) => ProjectWorld.Run(async world =>
        {
            await scenario.PrepareAsync(world);
            world.Interceptor = lost is null ? null : mutant;
            var process = world.NewProcess(lost);
            await process.RunAsync(scenario.Command);
            await world.WaitAsync(seconds: 30);
            var result = $"{process.Error?.Message.Split('.')[^1]}\n{world.Result}";
            if (lost is null)
                (expected, writes) = (result, process.Managers.Writes);
            world.Require(scenario.Fails == process.Error is not null, Promise.ExactlyOnce, $"{lost}: {process.Error?.Message}");
            world.Require(result == expected, Promise.ExactlyOnce, $"{lost} leaves\n{result}\ninstead of\n{expected}");
        }, isStock);

        var undisturbed = Run(lost: null);
        Assert.True(undisturbed is not null || writes > 3);
        var faults =
            from write in Enumerable.Range(1, writes)
            from loss in losses
            select new LostWrite(write, loss, outages[(write + (int)loss) % outages.Length]);
        return undisturbed ?? faults.Select(Run).FirstOrDefault(violation => violation is not null);
    }
}
