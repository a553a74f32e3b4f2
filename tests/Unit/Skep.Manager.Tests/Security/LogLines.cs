using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Skep.UnitTests.Security;

/// <summary>Keeps what was logged, so that tests can ask for the line an operator would look for.</summary>
internal sealed class LogLines : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _lines = new();

    public IReadOnlyList<string> All => [.. _lines];

    /// <summary>Waits for a line that has all the parts: the server may log after the client has seen the end.</summary>
    public async Task<string> ExpectAsync(params string[] parts)
    {
        var lines = await Eventually.SeeAsync($"a log line with {string.Join(" and ", parts)}", 30, () => Task.FromResult(All), lines => lines.Any(Has));
        return lines.First(Has);

        bool Has(string line) => parts.All(part => line.Contains(part, StringComparison.Ordinal));
    }

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _lines.Enqueue($"{logLevel}: {formatter(state, exception)}");

    public void Dispose()
    {
    }
}
