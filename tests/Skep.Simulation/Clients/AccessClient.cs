using System.Globalization;
using Google.Protobuf;
using Skep.Api.Access;
using Skep.Docker.Access;
using Skep.Leader;
using Skep.Simulation.Engine;
using Skep.Simulation.Managers;
using Skep.State;

namespace Skep.Simulation.Clients;

/// <summary>
/// An admin who keeps replacing a user's credential, through any manager, and the former holders, who try every manager.
/// Credentials are numbers that grow, so each acknowledged grant revokes all smaller ones.
/// </summary>
internal sealed class AccessClient(World world)
{
    private const int AdminNumber = 188;
    private const int UserNumber = 189;
    private const string User = "alice";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(15);

    private readonly Random _random = world.NewRandom("access");
    private int _issued;
    private int _acknowledged;

    public async Task GrantAsync()
    {
        while (true)
        {
            await world.Loop.Delay(TimeSpan.FromSeconds(6) * _random.NextDouble());
            if (world.ClientsRest)
                continue;
            await CallAsync(AdminNumber, async process =>
            {
                var credential = ++_issued;
                await process.Service.SubmitAsync(new ControlCall(process.Store.Read(state => Grant(state, credential))), CancellationToken.None);
                _acknowledged = Math.Max(_acknowledged, credential);
            });
        }
    }

    /// <summary>Goes on while managers come back after the faults.</summary>
    public async Task TryRevokedAsync()
    {
        while (true)
        {
            await world.Loop.Delay(TimeSpan.FromSeconds(2) * _random.NextDouble());
            var current = _acknowledged;
            await CallAsync(UserNumber, async process =>
            {
                var users = new ReplicatedUsers(() => world.Seams.SeenByUsers(process.Service), process.Time);
                if (!await users.ConfirmAsync(CancellationToken.None))
                    return;
                var accepted = int.Parse(users.List?.Credentials[User] ?? "0", CultureInfo.InvariantCulture);
                if (accepted < current)
                    world.Loop.Fail("no manager in the quorum accepts a revoked credential", $"it has number {accepted}, and {current} was acknowledged");
            });
        }
    }

    private static IMessage Grant(ClusterState state, int credential)
    {
        var labels = new Dictionary<string, string> { [UserList.LabelOf(User)] = credential.ToString(CultureInfo.InvariantCulture) };
        var spec = new Wire.ConfigSpec { Annotations = new() { Name = UserList.ConfigName, Labels = { labels } }, Data = ByteString.CopyFromUtf8("CA") };
        return state.Configs.ByName(UserList.ConfigName) is { } config
            ? new Wire.UpdateConfigRequest { ConfigId = config.Id, ConfigVersion = config.Meta.Version, Spec = spec }
            : new Wire.CreateConfigRequest { Spec = spec };
    }

    private async Task CallAsync(int number, Func<ManagerProcess, Task> call)
    {
        if (world.Managers[_random.Next(world.Managers.Count)] is not { Process: { } process } host)
            return;
        var connection = world.Connect(number, host, process);
        try
        {
            await connection.CallAsync(async _ =>
            {
                await call(process);
                return true;
            }, s_timeout);
        }
        catch (Exception e) when (e is ConnectionLostException or ControlException { Error: not ControlError.Internal })
        {
            world.Trace.Note($"access: {e.Message}");
        }
        connection.Break();
    }
}
