using System.Text;
using Xunit;

namespace Skep.UnitTests.Planning;

public sealed class CiphertextPlanTests : PlanFixture
{
    private const string Value = "ENC[AES256_GCM,data:cQ==,iv:AA==,tag:AA==,type:str]";

    [Fact]
    public void An_encrypted_variable_is_refused_unless_the_service_has_it_already()
    {
        var web = WithVariable(Wanted("web"), $"postgres://shop:{Value}@db");
        Assert.Contains("is encrypted with sops", Refusal(Plan(web)), StringComparison.Ordinal);
        Run(web.Spec);
        Assert.Empty(Plan(web).Refusals);
    }

    [Theory]
    [InlineData(Value, true)]
    [InlineData($"PIN={Value}\nsops_lastmodified=2027-01-01T00:00:00Z\n", false)]
    public void An_encrypted_secret_is_refused_unless_it_is_a_whole_file(string content, bool isRefused)
    {
        var web = With(Wanted("web"), spec => spec.TaskTemplate.ContainerSpec!.Secrets = [new() { SecretName = "pin" }]);
        var plan = Plan(Project(web) with { Secrets = [new("pin", Encoding.UTF8.GetBytes(content), new Dictionary<string, string>())] });
        Assert.Equal(isRefused, Assert.Single(plan.Findings).IsRefusal);
    }
}
