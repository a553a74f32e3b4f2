namespace Skep.Client;

/// <summary>
/// Text files that people edit too, in whatever way their editor saves them. They are written beside and renamed, so that a crash leaves the old text or the new one, and they keep
/// their encoding and their ends of lines.
/// </summary>
public static class TextFile
{
    private const string WindowsLine = "\r\n";
    private static readonly UTF8Encoding Usual = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the text with \n at the end of each line.</summary>
    /// <exception cref="CommandException">The file is no text in UTF-8 or UTF-16.</exception>
    public static string Read(string path) => Open(path).Text.ReplaceLineEndings("\n");

    /// <param name="path">The file. If it is a link, the file behind it is replaced.</param>
    /// <param name="mode">Who may read it; null for those who may now.</param>
    public static void Write(string path, string text, UnixFileMode? mode = null)
    {
        ArgumentNullException.ThrowIfNull(text);
        var encoding = (Encoding)Usual;
        if (File.Exists(path))
        {
            path = new FileInfo(path).ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? path;
            (var present, encoding) = Open(path);
            if (present.Contains(WindowsLine, StringComparison.Ordinal))
                text = text.ReplaceLineEndings(WindowsLine);
            mode ??= File.GetUnixFileMode(path);
        }
        var next = $"{path}.{Environment.ProcessId}.new";
        try
        {
            using (var output = new FileStream(next, new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, UnixCreateMode = mode }))
            {
                output.Write([.. encoding.GetPreamble(), .. encoding.GetBytes(text)]);
                output.Flush(flushToDisk: true);
            }
            File.Move(next, path, overwrite: true);
        }
        finally
        {
            File.Delete(next);
        }
    }

    private static (string Text, Encoding Encoding) Open(string path)
    {
        using var reader = new StreamReader(path, Usual);
        try
        {
            var text = reader.ReadToEnd();
            return text.Contains('\0', StringComparison.Ordinal) ? throw Unreadable(path) : (text, reader.CurrentEncoding);
        }
        catch (DecoderFallbackException)
        {
            throw Unreadable(path);
        }
    }

    private static CommandException Unreadable(string path) => new(
        $"{path} is not valid UTF-8. Save it with UTF-8 encoding");
}
