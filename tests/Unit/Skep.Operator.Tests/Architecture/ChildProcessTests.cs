using System.Text.RegularExpressions;
using Xunit;

namespace Skep.UnitTests.Architecture;

/// <summary>Only <c>ChildProcess</c> starts programs, so that none comes from the current folder.</summary>
public sealed partial class ChildProcessTests
{
    [Fact]
    public void Programs_are_started_in_one_place()
    {
        var found =
            from file in Directory.EnumerateFiles(Path.Combine(SourceTree.Root, "src"), "*.cs", SearchOption.AllDirectories)
            where !file.Contains("/obj/", StringComparison.Ordinal) && Start().IsMatch(File.ReadAllText(file))
            select Path.GetFileName(file);
        Assert.Equal(["ChildProcess.cs"], found);
    }

    [GeneratedRegex(@"\bProcess\.Start\(|\bnew Process\b")]
    private static partial Regex Start();
}
