using Microsoft.Extensions.Time.Testing;
using Skep.Security;
using Xunit;

namespace Skep.UnitTests.Security;

public sealed class LateHandshakesTests
{
    [Fact]
    public void Only_the_address_of_a_node_counts_and_only_for_ten_seconds()
    {
        var time = new FakeTimeProvider();
        var late = new LateHandshakes(time);
        late.NoteAuthenticated("node");
        late.NoteLate("stranger");
        Assert.False(late.AreRecent);
        late.NoteLate("node");
        time.Advance(TimeSpan.FromSeconds(9));
        Assert.True(late.AreRecent);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(late.AreRecent);
    }
}
