using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

[Long(Part.Donors)]
public sealed class DonorTests
{
    [Fact]
    public Task An_engine_behind_NAT_joins_runs_a_job_and_is_revoked() => LabScript.RunAsync("donors", minutes: 20);

    [Fact]
    public Task A_token_admits_its_number_of_engines_while_the_leader_is_killed() => LabScript.RunAsync("token-race", minutes: 25);
}
