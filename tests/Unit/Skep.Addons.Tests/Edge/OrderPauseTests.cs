using Skep.Edge.Certificates;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class OrderPauseTests
{
    [Fact]
    public void Pauses_grow_to_half_a_day() =>
        Assert.Equal([1, 2, 4, 512, 720, 720], new[] { 1, 2, 3, 10, 11, 1000 }.Select(tries => OrderPause.After(tries).TotalMinutes));

    [Fact]
    public void A_short_lived_certificate_gets_attempts_until_its_end()
    {
        var now = DateTimeOffset.UnixEpoch;
        Assert.Equal(now.AddHours(12), new Skep.Routes.KeptCertificate("a", now, now.AddHours(24)).RenewedAt);
        Assert.Equal([30, 5, 720], new[] { 4, 0.1, -1 }.Select(hours => OrderPause.After(20, left: TimeSpan.FromHours(hours)).TotalMinutes));
    }

    [Fact]
    public void The_authority_may_ask_for_more()
    {
        Assert.Equal(TimeSpan.FromHours(30), OrderPause.After(1, new AcmeException("") { IsTooOften = true, Later = TimeSpan.FromHours(30) }));
        Assert.Equal(TimeSpan.FromHours(12), OrderPause.After(1, new AcmeException("") { IsTooOften = true }));
        Assert.Equal(TimeSpan.FromMinutes(4), OrderPause.After(3, new AcmeException("") { Later = TimeSpan.FromSeconds(3) }));
        Assert.Equal(TimeSpan.FromDays(8), OrderPause.After(1, new AcmeException("") { Later = TimeSpan.FromDays(1000) }));
    }

    [Fact]
    public void What_costs_the_authority_nothing_is_looked_at_more_often() => Assert.Equal(TimeSpan.FromMinutes(10), OrderPause.After(20, new AcmeException("") { IsFromHere = true }));
}
