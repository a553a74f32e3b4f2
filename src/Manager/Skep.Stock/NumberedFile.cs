using System.Globalization;

namespace Skep.Stock;

/// <summary>A file of the Raft log or a snapshot. Its name has two numbers of 16 hexadecimal digits.</summary>
internal sealed record NumberedFile(string Path, ulong First, ulong Second)
{
    private const int Digits = 16;

    /// <summary>Returns the files in a directory in the order of their numbers; none if there is no such directory. Other files are skipped.</summary>
    public static List<NumberedFile> In(string directory, string extension) => Directory.Exists(directory)
        ? [.. Directory.EnumerateFiles(directory, "*" + extension).Select(TryParse).OfType<NumberedFile>().OrderBy(file => file.First).ThenBy(file => file.Second)]
        : [];

    private static NumberedFile? TryParse(string path) =>
        System.IO.Path.GetFileNameWithoutExtension(path) is { Length: (2 * Digits) + 1 } name && name[Digits] == '-'
        && ulong.TryParse(name.AsSpan(0, Digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var first)
        && ulong.TryParse(name.AsSpan(Digits + 1), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var second)
            ? new NumberedFile(path, first, second)
            : null;
}
