using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Volumes.Storage;

namespace Skep.Volumes.Worker;

/// <param name="Reason">Why it failed, without passwords.</param>
internal sealed record ResticResult(int ExitCode, string Reason)
{
    public const int Incomplete = 3;
    public const int NoRepository = 10;
    public const int Locked = 11;
    public const int WrongPassword = 12;

    /// <summary>The first file that it could not read or write, with the cause. Files that have vanished do not count.</summary>
    public string? Unreadable { get; init; }

    public bool HasVanishedFiles { get; init; }

    /// <exception cref="IOException">It has failed.</exception>
    public void Check()
    {
        if (ExitCode != 0)
            throw new IOException($"restic: {Reason}{(Unreadable is null ? "" : $" ({Unreadable})")}");
    }
}

/// <summary>Reads restic's standard error, which mixes text, JSON and the messages of ssh.</summary>
internal sealed class ResticErrors
{
    private const string Fatal = "Fatal: ";
    private const string Retry = "returned error, retrying after";

    private string? _previous;
    private string? _fatal;
    private string? _retried;
    private long _failingSince;

    public string? Reason => (_fatal ?? _previous) is { } reason ? Clean(reason) : null;

    public string TimeoutReason => _retried is null ? "the storage does not answer" : $"the storage keeps failing: {Clean(_retried)}";

    /// <inheritdoc cref="ResticResult.Unreadable"/>
    public string? Unreadable { get; private set; }

    public bool HasVanishedFiles { get; private set; }

    /// <summary>For how long no request to the storage has been retried with success.</summary>
    public TimeSpan FailingFor => Interlocked.Read(ref _failingSince) is > 0 and var since ? Stopwatch.GetElapsedTime(since) : TimeSpan.Zero;

    public void Read(TextReader errors)
    {
        while (errors.ReadLine() is { } line)
        {
            if (line.StartsWith('{') && TryParse(line) is { } message)
                Add(message);
            else if (line.Length > 0)
                Add(line);
        }
    }

    private static JsonNode? TryParse(string line)
    {
        try
        {
            return JsonNode.Parse(line);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string Clean(string text) => BackupStorage.WithoutPassword(text).Replace(Fatal, "", StringComparison.Ordinal);

    private void Add(JsonNode message)
    {
        if ((string?)message["message_type"] == "exit_error")
            Array.ForEach($"{message["message"]}".Split('\n', StringSplitOptions.RemoveEmptyEntries), Add);
        else if ((string?)message["error"]?["message"] is not { } error)
            return;
        else if (error.EndsWith("no such file or directory", StringComparison.Ordinal))
            HasVanishedFiles = true;
        else
            Unreadable ??= error;
    }

    private void Add(string line)
    {
        if (line.IndexOf(Retry, StringComparison.Ordinal) is >= 0 and var at)
        {
            _retried = line[(line.IndexOf(':', at) + 1)..].Trim();
            Interlocked.CompareExchange(ref _failingSince, Stopwatch.GetTimestamp(), 0);
        }
        else if (line.Contains("operation successful after", StringComparison.Ordinal))
        {
            Interlocked.Exchange(ref _failingSince, 0);
        }
        else if (line.StartsWith(Fatal, StringComparison.Ordinal) || line.Contains("already locked", StringComparison.Ordinal))
        {
            // Advice follows the reason. What ssh or a command has said comes before it.
            _fatal = _previous?.StartsWith("subprocess ", StringComparison.Ordinal) == true ? $"{_previous} {line}" : line;
        }
        else
        {
            _previous = line;
        }
    }
}
