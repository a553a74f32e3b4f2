using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Dispatch.Leader;
using Skep.Leader;
using Skep.State;
using Skep.UnitTests.Api.Swarm;
using Xunit;
using CommitsAtOnce = Skep.UnitTests.Leader.CommitsAtOnce;

namespace Skep.UnitTests.Fuzz;

/// <summary>What another manager hands to the leader, and with it all that the API can ask for: whatever it says, the leader's loop goes on.</summary>
public sealed class LeaderFuzzTests
{
    [Fact]
    public Task No_input_of_another_manager_ends_the_leaders_loop() => FuzzRun.RoundsAsync("leader", async (random, inputs) =>
    {
        using var store = new StateStore();
        var seed = new Batch { Format = ClusterState.Format, Time = SwarmTime.ToLog(DateTimeOffset.UtcNow) };
        seed.Mutations.AddRange(Given.Cluster());
        store.Apply(seed);
        Exception? failure = null;
        await using var leader = new ManagerService(new ManagerSelf("manager1", "run"), store, new CommitsAtOnce(store), Skep.Manager.ManagerRules.Create, () => new byte[32], TimeProvider.System, NullLogger<ManagerService>.Instance);
        leader.Failed += fault => failure = fault;
        leader.StartLeading();
        var control = Wire.ControlReflection.Descriptor.MessageTypes.Where(type => type.Name.EndsWith("Request", StringComparison.Ordinal)).ToList();
        for (var i = 0; i < inputs; i++)
        {
            var words = store.Read(state => (List<string>)["", "web", "worker", Given.Node1, "manager1", "10.0.0.2:2377", "overlay", .. state.Services.Keys.Take(5), .. state.Networks.Keys.Take(5), .. state.Nodes.Keys.Take(5), .. state.Tasks.OnNode(Given.Node1).Take(5).Select(task => task.Id)]);
            var maker = new MessageMaker(random, words);
            var input = (ForwardedInput)maker.Make(ForwardedInput.Descriptor);
            if (random.Next(2) == 0)
            {
                var type = control[random.Next(control.Count)];
                input = new ForwardedInput { ControlCall = new ForwardedMessage { Type = type.Name, Content = maker.Make(type).ToByteString() } };
            }
            try
            {
                await leader.TakeAsync(InputCodec.Decode(input), CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(20));
            }
            catch (ControlException)
            {
                // Refused. Messages without their parts, which no manager of ours sends, may be refused as a fault; what comes by the API may not (ApiFuzzTests).
            }
            catch (InvalidProtocolBufferException)
            {
                // The codec's own answer.
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"input {i} ({Shown(input)}): {failure ?? e}", e);
            }
            if (failure is not null)
                throw new InvalidOperationException($"input {i} ({Shown(input)}) ended the loop: {failure}", failure);
        }
    });

    private static string Shown(ForwardedInput input) => input.ToString() is { Length: > 2_000 } text ? text[..2_000] + "…" : input.ToString();
}
