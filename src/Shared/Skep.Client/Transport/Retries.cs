namespace Skep.Client.Transport;

/// <summary>Repeats work through an outage. All requests of a connection share one deadline, so their waits do not add up.</summary>
internal sealed class Retries(RetryPolicy policy, ApiConnection connection)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_firstReport = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_reportInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private long? _outageBegan;
    private TimeSpan _nextReport;

    /// <param name="isRepeatable">Decides for each outage whether the work may be done again.</param>
    public async Task<T> RunAsync<T>(Func<Task<T>> work, Func<Exception, bool> isRepeatable, CancellationToken cancellation)
    {
        for (long? firstFailure = null; ;)
        {
            try
            {
                var result = await work();
                lock (_lock)
                    _outageBegan = null;
                return result;
            }
            catch (CommandException e) when (RetryPolicy.IsOutage(e) && connection.HasMetManager && isRepeatable(e))
            {
                var isFirst = firstFailure is null;
                firstFailure ??= policy.Clock.GetTimestamp();
                var triesAnother = isFirst && connection.HasOtherManagers && e is not DockerException { Error: DockerError.Interrupted };
                if (policy.Timeout == TimeSpan.Zero ? !triesAnother : !MayWait(firstFailure.Value, e))
                    throw;
                if (!triesAnother)
                    await Task.Delay(s_interval, policy.Clock, cancellation);
            }
        }
    }

    private bool MayWait(long firstFailure, CommandException failure)
    {
        lock (_lock)
        {
            if (_outageBegan is null)
                _nextReport = s_firstReport;
            // The success of other requests does not extend this one's deadline.
            _outageBegan = Math.Min(_outageBegan ?? firstFailure, firstFailure);
            var elapsed = policy.Clock.GetElapsedTime(_outageBegan.Value);
            if (elapsed >= policy.Timeout)
                return false;
            if (elapsed >= _nextReport)
            {
                var reason = failure is DockerException { Error: DockerError.Interrupted } ? "has no leader" : "is not responding";
                policy.Report($"the manager at {connection.Host} {reason}. Retrying for {(policy.Timeout - elapsed).TotalSeconds:0} s");
                _nextReport = elapsed + s_reportInterval;
            }
            return true;
        }
    }
}
