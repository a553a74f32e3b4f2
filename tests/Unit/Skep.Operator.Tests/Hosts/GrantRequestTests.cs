using Skep.Client;
using Skep.Docker.Access;
using Skep.Hosts.Access;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class GrantRequestTests
{
    [Theory]
    [InlineData(null, null, null, "admin")]
    [InlineData(null, null, "red", "developer@red")]
    [InlineData("developer@red", "operator", null, "operator@red")]
    [InlineData("viewer@red", null, "blue", "viewer@blue")]
    [InlineData("viewer", null, "blue", "viewer@blue")]
    [InlineData("viewer@red", null, null, "viewer@red")]
    [InlineData("operator@red", null, "", "operator")]
    [InlineData("deployer:shop", null, "red", "deployer:shop@red")]
    [InlineData("deployer:shop", "deployer", null, "deployer:shop")]
    [InlineData("admin", null, "red", "developer@red")]
    [InlineData("developer@red", "admin", "", "admin")]
    public void A_change_keeps_what_it_does_not_name(string? former, string? role, string? space, string permit) =>
        Assert.Equal(permit, new GrantRequest("alice") { Role = role, Namespace = space }.Resolve(ListWith(former)).Permit.ToString());

    [Theory]
    [InlineData("admin", null, "--namespace ''")]
    [InlineData(null, "", "needs a namespace")]
    [InlineData("boss", null, "no role 'boss'")]
    public void A_team_member_does_not_get_the_cluster_by_the_way(string? role, string? space, string error) =>
        Assert.Contains(error, Assert.Throws<CommandException>(() =>
            new GrantRequest("alice") { Role = role, Namespace = space }.Resolve(ListWith("developer@red"))).Message);

    [Fact]
    public void A_name_in_another_case_makes_no_new_admin() =>
        Assert.Contains("there is a user alice", Assert.Throws<CommandException>(() => new GrantRequest("Alice").Resolve(ListWith("viewer"))).Message);

    [Fact]
    public void A_renewal_has_the_same_kind_and_lifetime()
    {
        Assert.Equal(new("alice", Permit.Parse("viewer"), HasToken: true, Days: 30), new GrantRequest("alice").Resolve(ListWith("viewer")));
        Assert.Equal(new("alice", Permit.Parse("viewer"), HasToken: false, Days: 7),
            new GrantRequest("alice") { HasToken = false, Days = 7 }.Resolve(ListWith("viewer")));
    }

    [Fact]
    public void A_name_cannot_leave_the_folder_of_its_files() =>
        Assert.All(["../evil", "", ".hidden", "a/b", "a\n", new string('a', 65)],
            name => Assert.Throws<CommandException>(() => new GrantRequest(name).Resolve(ListWith(null))));

    private static UserList ListWith(string? permit) => new(permit is null ? null : new Dictionary<string, string>
    {
        [UserList.LabelOf("alice")] = Credential.Issue(new("alice", Permit.Parse(permit), HasToken: true, Days: 30), DateTimeOffset.UtcNow).Listed,
    });
}
