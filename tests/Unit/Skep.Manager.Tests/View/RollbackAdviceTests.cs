using Skep.Docker;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>The tasks of shop_web cannot start, and have not since <see cref="s_failure"/>.</summary>
public sealed class RollbackAdviceTests
{
    private static readonly DateTimeOffset s_failure = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    /// <param name="updated">How many seconds before the failure the service was changed.</param>
    /// <param name="releases">The oldest first, each as ACTION/OUTCOME/SECONDS before the failure.</param>
    [Theory]
    [InlineData(5, "completed", "", "docker service rollback shop_web")]
    [InlineData(5, "completed", "deploy/succeeded/900 deploy/succeeded/1", "skep rollback shop")]
    [InlineData(5, "completed", "deploy/succeeded/900 deploy/succeeded/600", "skep rollback shop --to 2")]
    [InlineData(5, "completed", "deploy/succeeded/900 deploy/failed/600", "skep rollback shop --to 1")]
    [InlineData(5, "completed", "deploy/succeeded/900 deploy/succeeded/600 rollback/succeeded/300", "skep rollback shop --to 3")]
    [InlineData(3600, "paused", "deploy/succeeded/9000", "skep rollback shop --to 1")]
    // Releases keep a route setting that was added by hand.
    [InlineData(5, "completed", "deploy/succeeded/600", "docker service rollback shop_web", "skep.edge.login")]
    [InlineData(5, "completed", "deploy/succeeded/600", "skep rollback shop --to 1", "traefik.enable")]
    [InlineData(5, "completed", "deploy/succeeded/900 deploy/succeeded/1", "skep rollback shop", "skep.edge.login")]
    // The update had worked.
    [InlineData(300, "completed", "", null)]
    [InlineData(300, "completed", "deploy/succeeded/900 deploy/succeeded/295", null)]
    // What ran before was undone.
    [InlineData(5, "rollback_completed", "", null)]
    [InlineData(5, "rollback_paused", "", null)]
    [InlineData(5, "completed", "deploy/succeeded/900 deploy/succeeded/600 rollback/succeeded/1", null)]
    [InlineData(5, "completed", "deploy/succeeded/900 deploy/failed/1", null)]
    // There is no earlier release, a deployment is under way, or the last release did not change this service.
    [InlineData(5, "completed", "deploy/succeeded/1", null)]
    [InlineData(5, "updating", "deploy/succeeded/900 deploy/deploying/10", null)]
    [InlineData(50, "completed", "deploy/succeeded/900 deploy/succeeded/45 deploy/succeeded/1", null)]
    public void A_rollback_is_advised_only_for_the_update_that_began_the_failure(
        int updated, string update, string releases, string? command, string addedLabel = "team")
    {
        ServiceRow service = new("s", "shop_web", "web:2", "replicated", "shop", 0, 1, [], update, "", 0, s_failure.AddSeconds(-updated));
        TaskRow task = new("t", "shop_web.1", "s", "shop_web", "n", "w1", "web:2", TaskState.Failed, TaskState.Shutdown,
            s_failure.AddSeconds(20), "exec format error", null, null)
        { Created = s_failure.AddSeconds(15) };
        var about = new ServiceCase(service, [new(task.State, task.Error, 3, task, s_failure, Places: 1, Repeats: 3)], task.Since)
        {
            Needs = () => new() { HasPrevious = true, AddedLabels = [addedLabel] },
            Releases = () => releases.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(ReleaseOf).Reverse(),
        };

        var remedy = Assert.Single(ServiceProblems.Of(about)).Remedy;
        Assert.False(remedy.IsEmpty);
        Assert.Equal(command, remedy.Commands.SingleOrDefault(one => one.Kind == CommandKind.Rollback)?.Line);
    }

    private static ReleaseRow ReleaseOf(string text, int index)
    {
        var parts = text.Split('/');
        return new(index + 1, parts[1], parts[0], 0, "", null, "")
        {
            EndedAt = s_failure.AddSeconds(-int.Parse(parts[2], System.Globalization.CultureInfo.InvariantCulture)),
            Labels = new(new Dictionary<string, string> { [$"{RecordLabels.ReleaseNumber}.previous"] = $"{index}" }),
        };
    }
}
