using Skep.Docker;
using Skep.Operations.Containers;
using Skep.Operations.Sources;
using Xunit;

namespace Skep.UnitTests.Cli;

public sealed class EverydayCommandsTests
{
    [Theory]
    [InlineData("shop", "shop", "services: {web: {name: other}}")]
    [InlineData("two", "My Shop", "name: one", "name: 'two'", "services: {}")]
    [InlineData(null, "My Shop", "services: {}")]
    [InlineData(null, "shop", "name: app-${STAGE}")]
    [InlineData(null, "shop", "name: one", "name: !reset one")]
    [InlineData(null, "shop", "x-base: &base {name: one}\n<<: *base")]
    [InlineData(null, "shop", "name: one\n---\nname: two")]
    [InlineData(null, "shop", "services: [")]
    public void Only_a_plain_project_name_is_read_without_Compose(string? name, string folder, params string[] files) =>
        Assert.Equal(name, ProjectName.Of(files, folder));

    [Fact]
    public void Logs_leave_out_the_tasks_that_ended_well_or_before_the_last_deployment()
    {
        static DateTimeOffset At(int minute) => DateTimeOffset.UnixEpoch.AddMinutes(minute);
        static ServiceTask Ended(string id, int created) => new(id, "web.1", "n", TaskState.Shutdown, "c", "", At(created));
        ServiceTask[] tasks =
        [
            Ended("rolled back", 11),
            Ended("current", 4) with { State = TaskState.Running },
            Ended("crashed since", 3) with { Failed = At(12) },
            Ended("replaced", 2),
            Ended("crashed before", 1) with { Failed = At(2) },
        ];
        Assert.Equal(["crashed before", "replaced"], RecentTasks.Hidden(tasks, At(10)).Order(StringComparer.Ordinal));
        Assert.Equal(["former run"], RecentTasks.Hidden([Ended("last run", 2), Ended("former run", 1)], At(10)));
    }
}
