using Skep.Errands.Faults;

namespace Skep.Simulation.Managers;

/// <summary>Who hears of faults: slow, sometimes out of reach, and sometimes it takes a report and its answer is lost.</summary>
/// <param name="taken">The text of each report that any manager has delivered, by id.</param>
/// <param name="time">The clock of the manager that posts.</param>
internal sealed class ReportReceiver(World world, Dictionary<string, string> taken, Random random, TimeProvider time) : IReceiver
{
    public Subscription Subscription { get; } = new(Subscription.Webhook);

    public async Task<DeliveryFailure?> PostAsync(Notification notification, CancellationToken cancellation)
    {
        var report = (FaultReport)notification;
        await Task.Delay(TimeSpan.FromMilliseconds(random.Next(1, 3000)), time, cancellation);
        if (random.NextDouble() < 0.2)
            return Refuse("it answers 503");
        if (!taken.TryAdd(report.Id, report.Text) && taken[report.Id] != report.Text)
            world.Loop.Fail("a report that arrives again is the same", $"{report.Id} said \"{taken[report.Id]}\" and now says \"{report.Text}\"");
        return random.NextDouble() < 0.1 ? Refuse("its answer is lost") : null;
    }

    private DeliveryFailure Refuse(string reason)
    {
        world.Faults.Add("report not taken");
        return new(reason);
    }
}
