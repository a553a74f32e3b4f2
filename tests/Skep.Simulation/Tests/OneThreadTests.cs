using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>What the simulation drives must stay on the scheduler that it was started on: see State.Waiting.</summary>
public sealed class OneThreadTests
{
    private static readonly string[] Forbidden = ["Task.Run(", ".CancelAsync(", "SemaphoreSlim", ".ConfigureAwait(", ".Task.WaitAsync(", "TaskScheduler.Default"];

    [Fact]
    public void Code_that_is_simulated_never_leaves_its_scheduler()
    {
        string[] files =
        [
            .. Sources("Skep.State"),
            .. Sources("Skep.Leader"),
            .. Sources("Skep.Dispatch").Where(path => !path.Contains("/Logs/", StringComparison.Ordinal)),
            .. Sources("Skep.Manager"),
        ];
        // The allocator of attachments waits for nothing but the manager, and is not simulated.
        var found =
            from file in files.Where(f => !f.EndsWith("ResourceAllocatorService.cs", StringComparison.Ordinal))
            from line in File.ReadLines(file)
            let code = line.Split("//")[0]
            from word in Forbidden
            where code.Contains(word, StringComparison.Ordinal)
            select $"{Path.GetFileName(file)}: {line.Trim()}";
        Assert.Empty(found);
    }

    private static IEnumerable<string> Sources(string part) =>
        Directory.GetFiles(Path.Combine(Root(), "src", "Manager", part), "*.cs", SearchOption.AllDirectories).Where(path => !path.Contains("/obj/", StringComparison.Ordinal));

    private static string Root()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "Skep.slnx")))
            folder = Path.GetDirectoryName(folder)!;
        return folder;
    }
}
