using Skep.Hosts;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class EvidenceScriptTests
{
    [Fact]
    public async Task Only_a_call_that_fails_twice_counts_as_failing()
    {
        using var host = new StubHost("grep sed");
        const string Call = """
            call() { case $1,$2 in busy,*,2 | dead,*) echo "call=$1,timeout" ;; *) echo "call=$1,works" ;; esac; }
            """;
        var script = HostScripts.Calling("try_calls").Replace("try_calls \"$@\"", "", StringComparison.Ordinal);
        var (_, _, output) = await host.RunAsync($"{script}\n{Call}\ntry_calls busy,db,1 dead,db,1 fine,db,1");
        Assert.Equal(["call=busy,db,1,works", "call=dead,db,1,timeout", "call=fine,db,1,works"],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal));
    }

    /// <param name="times">As ss prints them: milliseconds since the last data was sent and received, and since the last ACK.</param>
    [Theory]
    [InlineData("lastsnd:1028 lastrcv:1028 lastack:1028", "peer")]
    [InlineData("lastsnd:1024 lastrcv:1024 lastack:976", "waiting")]
    [InlineData("lastsnd:90000 lastrcv:90000 lastack:3000", "peer")]
    [InlineData("lastsnd:1000 lastrcv:5000 lastack:1000", "waiting")]
    [InlineData("lastsnd:100 lastrcv:5000 lastack:100", "peer")]
    public async Task A_connection_waits_if_its_request_came_last(string times, string section)
    {
        using var host = new StubHost("sed awk");
        host.Stub("ss", $"echo 'ESTAB 0 0 10.0.1.3:40000 10.0.1.2:5432'; echo ' cubic data_segs_out:60 data_segs_in:30 {times}'");
        var (_, _, output) = await host.RunAsync($"ss | {{\n{HostScripts.Calling("read_sockets")}\n}}");
        Assert.Equal($"{section} - 10.0.1.2:5432", output.Trim());
    }
}
