using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Only the native skepd can fail this: the ordinary runtime raises the limit by itself.</summary>
public sealed class OpenFileLimitTests
{
    [Fact]
    public async Task Skepd_raises_its_soft_limit_to_the_hard_limit()
    {
        await using var skepd = new LoneSkepd { Launcher = ["sh", "-c", "ulimit -Sn 512 && exec \"$@\"", "sh"] };
        Assert.Null(await skepd.StartAsync());

        var limits = await File.ReadAllLinesAsync($"/proc/{skepd.ProcessId}/limits");
        Assert.Contains(limits, line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            is ["Max", "open", "files", var soft, var hard, ..] && soft == hard);
    }
}
