using Skep.Hosts;
using Skep.Manager;
using Skep.Stock;
using Skep.UnitTests.Leader;
using Skep.UnitTests.Leader.Automation;
using Xunit;

namespace Skep.UnitTests.Stock;

public sealed class ActiveAutomationTests
{
    private const string Cronjob = "swarm.cronjob.enable=true;swarm.cronjob.schedule=0 * * * *";

    private readonly LoopHarness _cluster = new(ManagerRules.Create);

    [Theory]
    [InlineData("team=a", null)]
    [InlineData("skep.schedule=@daily", "the schedule of app: @daily (UTC)")]
    [InlineData(Cronjob, "the schedule of app: 0 * * * * (UTC)")]
    [InlineData("swarm.cronjob.enable=true;swarm.cronjob.schedule=sometimes", null)]
    [InlineData("skep.scale.min=2;skep.scale.max=4;skep.scale.cpu=0.5", "autoscaling of app: 2 to 4 replicas")]
    [InlineData("skep.rebalance=true", "rebalancing of app")]
    [InlineData("skep.rebalance=false", null)]
    public void A_service_is_listed_if_skepd_acts_on_its_labels(string labels, string? line)
    {
        _cluster.CreateService(Specs.Replicated("app", 2).Labelled(labels));

        Assert.Equal(line is null ? [] : [$"starts: {line}"], Lines(isAdoption: true));
        Assert.Equal(line is null ? [] : [$"ends: {line}"], Lines(isAdoption: false));
    }

    [Fact]
    public void A_return_names_the_services_that_only_a_volume_record_keeps_with_their_data()
    {
        var record = new Docker.VolumeRecord("data", "id", "n1", "w1");
        var config = new Wire.ConfigSpec
        {
            Annotations = new() { Name = record.ConfigName, Labels = { record.ToLabels() } },
            Data = Google.Protobuf.ByteString.CopyFrom(Docker.VolumeRecord.Content),
        };
        _cluster.Call<Wire.CreateConfigResponse>(new Wire.CreateConfigRequest { Spec = config });
        foreach (var (name, constraint) in new[] { ("free", "node.role==worker"), ("pinned", "node.id==n1") })
        {
            _cluster.CreateService(Specs.Replicated(name, 1, spec =>
            {
                spec.Task.Container.Mounts.Add(new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = "data", Target = "/data" });
                spec.Task.Placement = new() { Constraints = { constraint } };
            }));
        }

        var note = Assert.Single(ManagerContent.LossesOf(_cluster.State), loss => loss.Contains("volume data", StringComparison.Ordinal));
        Assert.EndsWith("--constraint-add node.id==n1 free", note, StringComparison.Ordinal);
    }

    [Fact]
    public void Schedules_that_swarm_cronjob_runs_are_not_affected()
    {
        _cluster.CreateService(Specs.Replicated("theirs", 0).Labelled(Cronjob));
        _cluster.CreateService(Specs.Replicated("ours", 0).Labelled("skep.schedule=@daily"));
        _cluster.CreateService(Specs.Replicated("cron", 1, spec => spec.Task.Container.Image = "crazymax/swarm-cronjob"));

        Assert.Equal(["ends: the schedule of ours: @daily (UTC)"], Lines(isAdoption: false));
    }

    [Fact]
    public void A_repository_is_listed_and_waits_in_a_paused_cluster()
    {
        var names = new Wire.Annotations { Name = "skep-follow-blog", Labels = { ["skep.follow"] = "/srv/blog#main" } };
        _cluster.Call<Wire.CreateSecretResponse>(new Wire.CreateSecretRequest
        {
            Spec = new() { Annotations = names, Data = Google.Protobuf.ByteString.CopyFromUtf8("{}") },
        });
        Assert.Equal(["starts: GitOps of blog: /srv/blog#main"], Lines(isAdoption: true));

        _cluster.Pause(true);
        Assert.Equal(["starts when resumed: GitOps of blog: /srv/blog#main"], Lines(isAdoption: true));
    }

    private IEnumerable<string> Lines(bool isAdoption) =>
        ExchangeNotes.Of(new Skep.Docker.Types.ExchangeReport { Automation = [.. ActiveAutomation.Of(_cluster.State)] }, isAdoption);
}
