using Skep.History;
using Xunit;

namespace Skep.UnitTests.History;

public sealed class FailureStreaksTests
{
    private static readonly DateTimeOffset Start = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void The_first_of_many_failures_is_remembered_until_a_long_pause_or_a_change()
    {
        using var streaks = new FailureStreaks(null);
        void Fail(double minutes) => streaks.Note(new HistoryEntry { At = Start.AddMinutes(minutes), Kind = "task", What = "failed", Name = "web.1", Service = "web" });
        Assert.Null(streaks.SinceOf("web"));
        for (var minute = 0; minute < 90; minute++)
            Fail(minute);
        Assert.Equal(Start, streaks.SinceOf("web"));
        Fail(120);
        Assert.Equal(Start.AddMinutes(120), streaks.SinceOf("web"));
        streaks.Note(new HistoryEntry { At = Start.AddMinutes(121), Kind = "service", What = "updated", Name = "web", Service = "web" });
        Assert.Null(streaks.SinceOf("web"));
    }
}
