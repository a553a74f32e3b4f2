namespace Skep.Volumes.Helpers;

/// <summary>The operator's side: says to a program beside the data what it shall do next, and hears how far it is. Both speak in lines of words.</summary>
public sealed class Leader : IAsyncDisposable
{
    internal const string Progress = "progress";
    internal const string Done = "done";
    internal const string Fault = "fault";

    private readonly Stream _connection;
    private readonly StreamReader _input;

    internal Leader(Stream connection) => (_connection, _input) = (connection, new StreamReader(connection, leaveOpen: true));

    /// <summary>Lets the program do one thing.</summary>
    /// <param name="progress">Is told how many bytes are done, of how many.</param>
    /// <returns>What it says of it.</returns>
    /// <exception cref="CommandException">It failed, or was lost.</exception>
    public async Task<string[]> AskAsync(string task, CancellationToken cancellation, Action<long, long>? progress = null)
    {
        await _connection.WriteAsync(Encoding.UTF8.GetBytes(task + "\n"), cancellation);
        await _connection.FlushAsync(cancellation);
        while (true)
        {
            var line = await _input.ReadLineAsync(cancellation) ?? throw new CommandException("a node was lost, or the manager between");
            switch (line.Split(' '))
            {
                case [Progress, var done, var total]:
                    progress?.Invoke(Number(done), Number(total));
                    break;
                case [Done, .. var said]:
                    return said;
                case [Fault, ..]:
                    throw new CommandException(line[(Fault.Length + 1)..]);
            }
        }
    }

    internal static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    public async ValueTask DisposeAsync()
    {
        _input.Dispose();
        await _connection.DisposeAsync();
    }
}
