namespace Skep.Operations.Sources;

/// <summary>The current directory as Compose spells it. .NET resolves its symbolic links, and Go does not.</summary>
internal static class WorkingDirectory
{
    /// <summary>Linux gives up after as many.</summary>
    private const int MaxLinks = 40;

    /// <summary>$PWD if that is the current directory.</summary>
    public static string Current =>
        Environment.GetEnvironmentVariable("PWD") is ['/', ..] given && Resolve(given) == Environment.CurrentDirectory
            ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(given))
            : Environment.CurrentDirectory;

    /// <summary>An absolute path without symbolic links.</summary>
    public static string Resolve(string path)
    {
        var remaining = new Stack<string>(path.Split('/').Reverse());
        var resolved = "/";
        for (var links = 0; remaining.TryPop(out var name);)
        {
            var next = Path.GetFullPath(Path.Join(resolved, name));
            if (new FileInfo(next).LinkTarget is not { } target || ++links > MaxLinks)
            {
                resolved = next;
                continue;
            }
            if (target.StartsWith('/'))
                resolved = "/";
            foreach (var part in target.Split('/').Reverse())
                remaining.Push(part);
        }
        return resolved;
    }
}
