using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep access, with the stock docker CLI over TLS.</summary>
[Trait("Category", "slow")]
public sealed class AccessTests
{
    [Fact]
    public async Task A_certificate_and_a_token_give_their_roles_until_they_are_revoked()
    {
        Machines.SkipUnlessPossible();
        await using var machines = await Machines.Up(1, hasEngines: true);
        var address = machines.Address("m1");
        (await machines.Skep($"up --accept-new-hosts root@{address}")).OrFail();
        (await machines.Skep("access grant alice")).OrFail();
        (await machines.Skep("access grant carol --role viewer --token")).OrFail();
        await machines.Docker("context import alice alice.dockercontext");

        (await AliceAsync($"{Cluster.Create} --name web --replicas 0 box:1")).OrFail();
        Assert.Contains("web", (await CarolAsync("service ls --format {{.Name}}")).OrFail().Lines);
        Assert.Contains("carol is viewer", (await CarolAsync("service rm web")).Err);

        (await machines.Skep("access revoke alice")).OrFail();
        Assert.NotEqual(0, (await AliceAsync("service ls")).ExitCode);
        (await CarolAsync("service ls")).OrFail();
        (await machines.Skep("access revoke carol")).OrFail();
        Assert.NotEqual(0, (await CarolAsync("service ls")).ExitCode);
        await machines.Docker("service inspect web");

        Task<CommandResult> AliceAsync(string line) => machines.Operator(Cluster.DockerCli, $"--context alice {line}");

        Task<CommandResult> CarolAsync(string line) => machines.Operator("env",
            $"DOCKER_CONFIG=carol.docker DOCKER_HOST=tcp://{address}:2376 DOCKER_TLS_VERIFY=1 {Cluster.DockerCli} {line}");
    }
}
