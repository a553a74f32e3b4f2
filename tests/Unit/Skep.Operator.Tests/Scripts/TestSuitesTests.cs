using System.Runtime.Versioning;
using Xunit;

namespace Skep.UnitTests.Scripts;

/// <summary>./test unit, ./test long, and the benchmarks' refusal of a quick build.</summary>
[SupportedOSPlatform("linux")]
public sealed class TestSuitesTests : IDisposable
{
    private readonly StubCheckout _checkout = new();

    public TestSuitesTests()
    {
        _checkout.Stub("scripts/compile", "echo compiled \"$@\"");
        _checkout.Write("tests/Shared/Part.cs", "    First, // one\n    Second, // two\n    Third, // three\n");
        foreach (var area in (string[])["Planning", "Raft"])
        {
            _checkout.StubProject($"tests/Unit/{area}", StubCheckout.CopyReport);
            _checkout.Write($"tests/Unit/{area}/Tests.cs", $$"""
                using Skep.Planning;
                namespace Skep.UnitTests.{{area}};
                public sealed class SomeTests : Fixture
                {
                    [Fact]
                    public async Task It_works() { }

                    [Fact]
                    public async Task
                        Its_name_wraps_über_lines() { }
                }
                """);
        }
    }

    public void Dispose() => _checkout.Dispose();

    [Theory]
    [InlineData("planning", "compiled tests/Unit/Planning")]
    [InlineData("Raft.SomeTests.It_w", "compiled tests/Unit/Raft")]
    [InlineData("It_works", "compiled tests/Unit/Planning tests/Unit/Raft")]
    [InlineData("Raft.SomeTests.Its_name_wraps_über", "compiled tests/Unit/Raft")]
    [InlineData("", "compiled tests/Unit/Planning tests/Unit/Raft")]
    public async Task A_filter_compiles_only_the_projects_with_such_a_test(string filter, string compiled)
    {
        _checkout.Stub("package", "exit 1");
        _checkout.Stub("build", "exit 1");
        var (exitCode, lines) = await _checkout.RunAsync($"./test unit {filter}");
        Assert.Equal(0, exitCode);
        Assert.Contains(compiled, lines);
    }

    [Theory]
    [InlineData("unit Fixture", "no unit test has 'Fixture' in its name")]
    [InlineData("long first forth", "there is no part 'forth'. The parts are: first second third")]
    public async Task A_name_that_selects_nothing_is_refused_before_the_build(string arguments, string message)
    {
        var (exitCode, lines) = await _checkout.RunAsync($"./test {arguments}");
        Assert.Equal(2, exitCode);
        Assert.Contains(message, Assert.Single(lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_long_tests_continue_after_a_failed_part_and_name_it()
    {
        _checkout.StubProject("tests/Skep.EndToEnd", $"[ \"$6\" != Part=second ] && {StubCheckout.CopyReport}");
        var (exitCode, lines) = await _checkout.RunAsync("./test long");
        Assert.Equal(1, exitCode);
        Assert.Equal(
            ["test: to repeat the parts that failed: ./test long second", "2 passed, 1 failed, 0 skipped"], lines[^2..]);
    }

    [Fact]
    public async Task An_interruption_removes_the_labs_and_starts_no_other_part()
    {
        _checkout.Stub("lab/remove-abandoned", "echo removed");
        // Its parent is timeout, whose parent is the suite.
        _checkout.StubProject("tests/Skep.EndToEnd", "kill -TERM $(cut -d' ' -f4 /proc/$PPID/stat)");
        var (exitCode, lines) = await _checkout.RunAsync("./test long");
        Assert.Equal(130, exitCode);
        Assert.Equal(["test: long-first", "removed"], lines[^2..]);
    }

    [Fact]
    public async Task A_source_that_is_replaced_by_an_older_file_is_compiled_again()
    {
        _checkout.Write("scripts/compile", File.ReadAllText(Path.Combine(SourceTree.Root, "scripts/compile")));
        foreach (var file in (string[])["src/Changed.cs", "src/Same.cs", "packaging/file", "deploy/file", "Directory.Build.props"])
            _checkout.Write(file, "");
        _checkout.Stub("replace", """
            set -e
            touch -d 2001-01-01 old; sleep 0.1
            scripts/compile src; sleep 0.1; touch output; sleep 0.1
            cp -p old src/Changed.cs
            scripts/compile src
            find src -type f -newer output
            """);
        Assert.Equal(["src/Changed.cs"], (await _checkout.RunAsync("./replace")).Lines);
    }

    [Theory]
    [InlineData("optimized", "optimized", 0)]
    [InlineData("optimized", "quick", 1)]
    [InlineData("quick", "quick", 1)]
    public async Task Benchmarks_need_every_program_optimized(string skepd, string skep, int exitCode)
    {
        _checkout.Write("artifacts/bin/.skepd", $"{skepd}\n");
        _checkout.Write("artifacts/bin/.skep", $"{skep}\n");
        Assert.Equal(exitCode, (await _checkout.RunAsync("bench/require-optimized")).ExitCode);
    }
}
