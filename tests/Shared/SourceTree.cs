namespace Skep.Tests;

/// <summary>The checkout that the tests were built in.</summary>
internal static class SourceTree
{
    public static string Root { get; } = Find();

    private static string Find()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, "Skep.slnx")))
                return folder.FullName;
        }
        throw new InvalidOperationException("the tests run outside of the source tree");
    }
}
