using System.Collections;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Xunit;

namespace Skep.Tests;

/// <summary>Waits for what somebody else brings about, by looking again and again. A wait in vain says what it was for and what was seen last.</summary>
internal static class Eventually
{
    /// <summary>For what takes milliseconds on a quiet machine: only a test that fails waits so long.</summary>
    private const double Patience = 30;

    /// <summary>How much longer than said a wait may last: machines differ by a factor of two, and other tests run beside it.</summary>
    private const double Slack = 3;

    /// <summary>Between looks into this process.</summary>
    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(10);

    /// <summary>Between looks that cost another process something.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>A look that starts a program takes the CPU from what it waits for. So a pause is three looks long, up to this.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(400);

    /// <summary>Waits until the condition holds.</summary>
    /// <param name="condition">What is waited for.</param>
    /// <param name="meanwhile">Done after each look in vain: a clock of the test's own goes on, say.</param>
    /// <param name="what">The condition's own text.</param>
    public static Task TrueAsync(Func<bool> condition, Action? meanwhile = null, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        EqualAsync(true, condition, meanwhile, what);

    /// <summary>Waits until a look shows what is expected.</summary>
    /// <param name="expected">What is waited for.</param>
    /// <param name="look">What is looked at.</param>
    /// <param name="meanwhile">See <see cref="TrueAsync"/>.</param>
    /// <param name="what">The text of the look.</param>
    public static Task EqualAsync<T>(T expected, Func<T> look, Action? meanwhile = null, [CallerArgumentExpression(nameof(look))] string what = "") =>
        LookAsync($"{what} to be {Show(expected)}", Patience, ShortPause, () => Task.FromResult(look()), seen => EqualityComparer<T>.Default.Equals(seen, expected), meanwhile);

    /// <summary>Waits until a look finds something, and returns that.</summary>
    /// <param name="look">What is looked at.</param>
    /// <param name="meanwhile">See <see cref="TrueAsync"/>.</param>
    /// <param name="what">The text of the look.</param>
    public static async Task<T> NotNullAsync<T>(Func<T?> look, Action? meanwhile = null, [CallerArgumentExpression(nameof(look))] string what = "")
        where T : class =>
        (await LookAsync($"{what} to find something", Patience, ShortPause, () => Task.FromResult(look()), seen => seen is not null, meanwhile))!;

    /// <summary>Waits until a look outside shows what is wanted, and returns that.</summary>
    /// <param name="what">What is waited for, in words.</param>
    /// <param name="seconds">How long it takes at most where nothing else runs. The test fails after <see cref="Slack"/> times as long.</param>
    /// <param name="look">What is looked at. Its exceptions end the wait.</param>
    /// <param name="isWanted">Whether that was it.</param>
    public static Task<T> SeeAsync<T>(string what, double seconds, Func<Task<T>> look, Func<T, bool> isWanted) =>
        LookAsync(what, Slack * seconds, Pause, look, isWanted, meanwhile: null);

    private static async Task<T> LookAsync<T>(string what, double seconds, TimeSpan pause, Func<Task<T>> look, Func<T, bool> isWanted, Action? meanwhile)
    {
        for (var clock = Stopwatch.StartNew(); ;)
        {
            var began = clock.Elapsed;
            var seen = await look();
            var cost = clock.Elapsed - began;
            if (isWanted(seen)) return seen;
            if (clock.Elapsed.TotalSeconds > seconds) Assert.Fail($"waited {seconds} s in vain for {what}; seen last: {Show(seen)}");
            meanwhile?.Invoke();
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(3 * cost.Ticks, pause.Ticks, MaxPause.Ticks)));
        }
    }

    private static string Show<T>(T seen) => seen switch
    {
        null => "nothing",
        IEnumerable list and not string => string.Join(" | ", list.Cast<object>()),
        _ => $"{seen}",
    };
}
