using System.Text.RegularExpressions;
using Xunit;

namespace Skep.UnitTests.Architecture;

/// <summary>What runs beside requests is started by <c>BackgroundWork</c>, which names it, watches it and ends it: ARCHITECTURE.md, "Background work".</summary>
public sealed partial class BackgroundWorkTests
{
    /// <summary>Programs that end with a command, and simulated engines: whoever started them sees what fails.</summary>
    private static readonly string[] Commands = ["Skep.Engines", "Skep.Cli", "Skep.Client", "Skep.Hosts", "Skep.Lab",
        "Skep.Machines", "Skep.Operations", "Skep.Volumes"];

    /// <summary>What begins no work of its own, and why.</summary>
    private static readonly Dictionary<string, string> Others = new()
    {
        ["BackgroundWork.cs"] = "it is the one that starts all work",
        ["RpcServer.cs"] = "a connection, whose calls are answered or refused whatever happens",
        ["RpcStream.cs"] = "a call, which is answered whatever happens",
        ["FrameOutput.cs"] = "the answers of a connection, which ends when they cannot be sent",
        ["MetricsServer.cs"] = "a request, which is answered or dropped",
        ["DispatcherService.cs"] = "the turn of the next stream, which waits for it itself",
        ["SendSchedule.cs"] = "the turn of the next stream, which waits for it itself",
        ["SharedBarrier.cs"] = "callers wait for it",
        ["LeaderTerm.cs"] = "the order of commits, for which every answer waits",
        ["LiveOverview.cs"] = "callers wait for it",
        ["LastWords.cs"] = "callers wait for it",
        ["HeldPort.cs"] = "it turns engines away for seconds, until the manager has the port",
        ["Replica.cs"] = "its caller waits for it",
        ["CertificateKeeper.cs"] = "its next round waits for it",
        ["CopyAgent.cs"] = "a later step waits for it, and reports its failure",
        ["StandbyImages.cs"] = "its next round waits for it",
        ["LeaseRenewal.cs"] = "disposing it waits for it",
        ["ContainerStream.cs"] = "its reader waits for each frame",
    };

    [Fact]
    public void Work_in_the_background_is_started_in_one_way()
    {
        var source = Path.Combine(SourceTree.Root, "src");
        var found =
            from file in Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories)
            let path = Path.GetRelativePath(source, file)
            where !path.Contains("/obj/", StringComparison.Ordinal) && !Commands.Contains(path.Split('/')[1]) && !Others.ContainsKey(Path.GetFileName(file))
            from line in File.ReadLines(file)
            where Forgotten().IsMatch(line.Split("//")[0])
            select $"{path}: {line.Trim()}";
        Assert.Empty(found);
    }

    /// <summary>A task that is dropped or kept in a field, and nobody awaits it here.</summary>
    [GeneratedRegex(@"(^|[ (])_\w* = [^;=]*(?<!await [^;]*)(Async\(|Task\.Run\()|(^|[ (])_\w* = \w+\([^;]*\.Token\);|async void|StartNew\(|(?<!await )Task\.Run\(|(?<!Unsafe)QueueUserWorkItem\(")]
    private static partial Regex Forgotten();
}
