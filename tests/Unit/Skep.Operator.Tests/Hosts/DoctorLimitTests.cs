using Skep.Hosts.Doctor;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class DoctorLimitTests
{
    [Fact]
    public void A_project_over_a_limit_is_advice_and_no_problem()
    {
        const string Reason = "the project shop has 101 networks, and a deployer can create 100";
        var overLimit = new Dictionary<string, string> { ["project shop"] = Reason };
        var seen = new Examination { Now = DateTimeOffset.UnixEpoch, OverLimit = overLimit };

        var finding = Assert.Single(Checks.Run(seen));

        Assert.Equal((Severity.Advice, "project shop", Reason), (finding.Severity, finding.Where, finding.Problem));
    }
}
