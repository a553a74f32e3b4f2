using System.Reflection;
using System.Text.RegularExpressions;
using Xunit;

namespace Skep.UnitTests.Architecture;

/// <summary>Which part may refer to which: ARCHITECTURE.md, "The source tree". No part names one above it.</summary>
public sealed class ReferencesTests
{
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Skep.Work"] = [],
        ["Skep.Web"] = [],
        ["Skep.Wire"] = [],
        ["Skep.State"] = ["Skep.Docker", "Skep.Wire", "Skep.Work"],
        ["Skep.Raft"] = [],
        ["Skep.Replication"] = ["Skep.Wire"],
        ["Skep.Replicas"] = ["Skep.Client", "Skep.Docker", "Skep.Replication", "Skep.Wire", "Skep.Work"],
        ["Skep.Rpc"] = ["Skep.Work"],
        ["Skep.Log"] = ["Skep.Raft", "Skep.Work"],
        ["Skep.History"] = ["Skep.Docker", "Skep.Routes", "Skep.State", "Skep.View", "Skep.Wire", "Skep.Work"],
        ["Skep.Leader"] = ["Skep.Cron", "Skep.Docker", "Skep.Replication", "Skep.State", "Skep.Wire", "Skep.Work"],
        ["Skep.Errands"] = ["Skep.Docker", "Skep.Log", "Skep.Leader", "Skep.Raft", "Skep.State", "Skep.Wire", "Skep.Work"],
        ["Skep.Dispatch"] = ["Skep.Docker", "Skep.Leader", "Skep.Rpc", "Skep.State", "Skep.Wire", "Skep.Work"],
        ["Skep.Security"] = ["Skep.Leader", "Skep.Rpc", "Skep.State", "Skep.Wire", "Skep.Work"],
        ["Skep.Docker"] = [],
        ["Skep.Cron"] = ["Skep.Docker"],
        ["Skep.Planning"] = ["Skep.Docker", "Skep.Routes"],
        ["Skep.Compose"] = ["Skep.Docker", "Skep.Planning", "Skep.Routes"],
        ["Skep.Routes"] = ["Skep.Docker"],
        ["Skep.View"] = ["Skep.Docker", "Skep.Routes"],
        ["Skep.Api"] = ["Skep.Cron", "Skep.Docker", "Skep.History", "Skep.Leader", "Skep.Routes", "Skep.State", "Skep.View", "Skep.Wire", "Skep.Web"],
        ["Skep.Storage"] = ["Skep.Log", "Skep.Leader", "Skep.Raft", "Skep.Security", "Skep.State", "Skep.Wire"],
        ["Skep.Stock"] = ["Skep.Cron", "Skep.Docker", "Skep.Leader", "Skep.Security", "Skep.State", "Skep.Storage", "Skep.Wire"],
        ["Skep.Engines"] = ["Skep.Rpc", "Skep.Wire"],
        ["Skep.Manager"] = ["Skep.Dispatch", "Skep.Errands", "Skep.Log", "Skep.Leader", "Skep.Raft", "Skep.Security", "Skep.State", "Skep.Storage", "Skep.Wire", "Skep.Work"],
        ["Skep.Client"] = ["Skep.Docker", "Skep.Routes", "Skep.View", "Skep.Work"],
        ["Skep.Dashboard"] = ["Skep.Client", "Skep.Docker", "Skep.History", "Skep.View", "Skep.Web"],
        ["Skep.Hosts"] =
            ["Skep.Client", "Skep.Docker", "Skep.Machines", "Skep.Planning", "Skep.Routes", "Skep.Stacks", "Skep.View", "Skep.Work"],
        ["Skep.Machines"] = ["Skep.Client"],
        ["Skep.Edge"] =
        [
            "Skep.Client", "Skep.Docker", "Skep.Planning", "Skep.Stacks", "Skep.Routes", "Skep.View", "Skep.Web", "Skep.Wire", "Skep.Work",
        ],
        ["Skep.Stacks"] = ["Skep.Client", "Skep.Docker", "Skep.Planning", "Skep.Routes", "Skep.View", "Skep.Work"],
        ["Skep.Monitor"] = ["Skep.Client", "Skep.Docker", "Skep.Planning", "Skep.Stacks", "Skep.View", "Skep.Web", "Skep.Wire"],
        ["Skep.Images"] = ["Skep.Client", "Skep.Docker", "Skep.Planning", "Skep.Stacks", "Skep.View", "Skep.Web"],
        ["Skep.Volumes"] =
            ["Skep.Client", "Skep.Cron", "Skep.Docker", "Skep.Planning", "Skep.Stacks", "Skep.View", "Skep.Web", "Skep.Work"],
        ["Skep.Wrapper"] = ["Skep.Client", "Skep.Docker"],
        ["Skep.Capacity"] = ["Skep.Client", "Skep.Raft"],
        ["skep-lab"] =
        [
            "skep", "Skep.Capacity", "Skep.Engines", "Skep.Client", "Skep.Docker", "Skep.Hosts", "Skep.Operations", "Skep.Raft",
                "Skep.Rpc",
            "Skep.Security", "Skep.State", "Skep.Stock", "Skep.Storage", "Skep.Wire", "Skep.Work",
        ],
    };

    public static TheoryData<string> Parts => [.. Allowed.Keys];

    [Theory]
    [MemberData(nameof(Parts))]
    public void A_part_names_only_the_parts_below_it(string part)
    {
        var named = Assembly.Load(part).GetReferencedAssemblies().Select(a => a.Name!)
            .Where(name => name.StartsWith("Skep", StringComparison.OrdinalIgnoreCase));
        Assert.Empty(named.Except(Allowed[part]));
    }

    [Theory]
    [InlineData("Skep.State")]
    [InlineData("Skep.Raft")]
    [InlineData("Skep.Leader")]
    public void A_pure_part_reads_no_clock_and_makes_no_chance(string part)
    {
        var source = Path.Combine(SourceTree.Root, "src", "Manager", part);
        var forbidden = new[] { "DateTime.Now", "DateTime.UtcNow", "DateTimeOffset.Now", "DateTimeOffset.UtcNow", "Guid.NewGuid", "Stopwatch", "Environment.TickCount", "Random.Shared", "Thread.Sleep", "Task.Delay(" };
        var found =
            from file in Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories)
            where !file.Contains($"{Path.DirectorySeparatorChar}obj{Path.DirectorySeparatorChar}", StringComparison.Ordinal)
            from line in File.ReadLines(file)
            let code = line.Split("//")[0]
            from word in forbidden
            where code.Contains(word, StringComparison.Ordinal)
            select $"{Path.GetFileName(file)}: {line.Trim()}";
        Assert.Empty(found);
    }

    [Theory]
    [InlineData("Skep.Leader")]
    [InlineData("Skep.Dispatch")]
    [InlineData("Skep.Errands")]
    [InlineData("Skep.Manager")]
    public void What_the_simulation_runs_stays_on_its_thread(string part)
    {
        var source = Path.Combine(SourceTree.Root, "src", "Manager", part);
        var forbidden = new[] { "ConfigureAwait(", "Task.Run(", "SemaphoreSlim" };
        var found =
            from file in Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories)
            let path = Path.GetRelativePath(source, file)
            // Readers' logs are no part of it.
            where !path.StartsWith("obj", StringComparison.Ordinal) && !path.StartsWith("Logs", StringComparison.Ordinal)
            from line in File.ReadLines(file)
            where forbidden.Any(word => line.Split("//")[0].Contains(word, StringComparison.Ordinal))
            select $"{path}: {line.Trim()}";
        Assert.Empty(found);
    }

    [Fact]
    public void Namespaces_are_folders()
    {
        var strays =
            // The folders directly below src group projects, and are no part of a namespace.
            from folder in Directory.GetDirectories(Path.Combine(SourceTree.Root, "src")).Append("tests")
            from file in Directory.EnumerateFiles(Path.Combine(SourceTree.Root, folder), "*.cs", SearchOption.AllDirectories)
            let place = Path.GetRelativePath(Path.Combine(SourceTree.Root, folder), Path.GetDirectoryName(file)!).Replace(Path.DirectorySeparatorChar, '.')
            where !place.Contains(".obj", StringComparison.Ordinal) && place != "Shared"
            // The unit test projects share one root namespace.
            let expected = Regex.Replace(place, @"^Unit\.Skep\.\w+\.Tests", "Skep.UnitTests")
            let space = File.ReadLines(file).FirstOrDefault(line => line.StartsWith("namespace ", StringComparison.Ordinal))
            where space is not null && space != $"namespace {expected};"
            select $"{Path.GetRelativePath(SourceTree.Root, file)}: {space}";
        Assert.Empty(strays);
    }

    [Fact]
    public void No_source_file_is_longer_than_600_lines()
    {
        var long_ =
            from folder in new[] { "src", "tests", "bench" }
            let path = Path.Combine(SourceTree.Root, folder)
            where Directory.Exists(path)
            from file in Directory.EnumerateFiles(path, "*.cs", SearchOption.AllDirectories)
            where !file.Contains($"{Path.DirectorySeparatorChar}obj{Path.DirectorySeparatorChar}", StringComparison.Ordinal)
            let lines = File.ReadLines(file).Count()
            where lines > 600
            select $"{Path.GetFileName(file)} has {lines} lines";
        Assert.Empty(long_);
    }
}
