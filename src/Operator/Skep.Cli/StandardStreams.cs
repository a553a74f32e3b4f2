namespace Skep.Cli;

/// <summary>Makes a program's standard input and output the two directions of a connection.</summary>
internal static class StandardStreams
{
    public static async Task JoinAsync(Stream connection, CancellationToken cancellation)
    {
        await using var input = Console.OpenStandardInput();
        await using var output = Console.OpenStandardOutput();
        // Whichever side ends, the other one has nobody to talk with.
        await await Task.WhenAny(input.CopyToAsync(connection, cancellation), connection.CopyToAsync(output, cancellation));
    }
}
