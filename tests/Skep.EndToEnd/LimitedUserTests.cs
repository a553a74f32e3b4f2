using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>What deployers and operators reach through names and shared resources, on whole machines.</summary>
[Long(Part.Limited)]
public sealed class LimitedUserTests
{
    [Theory]
    [InlineData("names")]
    [InlineData("limits")]
    [InlineData("upgrade")]
    public Task Limited_users_get_nothing_without_a_grant(string mode) => LabScript.RunAsync("limited-users", minutes: 20, mode);
}
