using System.Text.Json;
using Skep.View;

namespace Skep.Dashboard;

/// <summary>The first screen for every page that is open. The managers get one question at a time, however many pages wait for the answer.</summary>
internal sealed class LiveOverview(IClusterView view, TimeProvider time)
{
    /// <summary>Changes are seen within a second. People see no difference to more answers, but managers feel them.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(700);

    private readonly Lock _lock = new();
    private Task<Answer>? _question;
    private Answer? _last;
    private long _lastAt;

    /// <summary>The version of the last answer; null if there is none yet.</summary>
    public string? Version => Volatile.Read(ref _last)?.Version;

    /// <param name="after">The version that the page has; null if it has none.</param>
    /// <returns>The overview as JSON.</returns>
    public async Task<byte[]> ReadAsync(string? after, CancellationToken cancellation)
    {
        Task<Answer> question;
        lock (_lock)
        {
            var isAsking = _question is { IsCompleted: false };
            // Who is behind gets what is known. That is the present while a question waits for something newer.
            if (_last is not null && _last.Version != after && (isAsking || time.GetElapsedTime(_lastAt) < Pause))
                return _last.Json;
            if (!isAsking)
                _question = AskAsync(after == _last?.Version ? after : null);
            question = _question!;
        }
        return (await question.WaitAsync(cancellation)).Json;
    }

    private async Task<Answer> AskAsync(string? after)
    {
        var early = after is null ? TimeSpan.Zero : Pause - time.GetElapsedTime(_lastAt);
        if (early > TimeSpan.Zero)
            await Task.Delay(early, time);
        // It is asked for all who wait, so none of them ends it. It ends by itself after half a minute.
        var overview = await view.OverviewAsync(after, CancellationToken.None);
        var answer = new Answer(overview.Version, JsonSerializer.SerializeToUtf8Bytes(overview, ViewJson.Default.Overview));
        lock (_lock)
            (_last, _lastAt) = (answer, time.GetTimestamp());
        return answer;
    }

    private sealed record Answer(string Version, byte[] Json);
}
