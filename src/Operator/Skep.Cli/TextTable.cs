namespace Skep.Cli;

/// <summary>A table of plain text, like those of docker.</summary>
internal static class TextTable
{
    /// <param name="output">Null for the terminal.</param>
    public static void Write(IReadOnlyList<string> head, IEnumerable<IReadOnlyList<string>> rows, TextWriter? output = null)
    {
        var all = rows.Prepend(head).ToList();
        var widths = head.Select((_, column) => all.Max(row => row[column].Length)).ToList();
        foreach (var row in all)
            (output ?? Console.Out).WriteLine(string.Join("   ", row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd());
    }
}
