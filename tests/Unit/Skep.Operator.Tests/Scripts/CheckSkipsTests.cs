using System.Runtime.Versioning;
using Xunit;

namespace Skep.UnitTests.Scripts;

/// <summary>scripts/check-skips.</summary>
[SupportedOSPlatform("linux")]
public sealed class CheckSkipsTests : IDisposable
{
    private readonly StubCheckout _checkout = new();

    public void Dispose() => _checkout.Dispose();

    [Theory]
    [InlineData("Some.Tests.Attack  too busy*", 0)]
    [InlineData("# why\n\nOther.Test  reason\nSome.Tests.*  too busy: <load> & more\n", 0)]
    [InlineData("", 1)]
    [InlineData("# Some.Tests.Attack  too busy*", 1)]
    [InlineData("Some.Tests.Attack  too busy", 1)]
    [InlineData("Some.Tests.Other  too busy*", 1)]
    [InlineData("Some.Tests.Attack  no engine\nSome.Tests.Other  too busy*", 1)]
    [InlineData("Some.Tests.Attack", 2)]
    [InlineData("Some.Tests.Attack  *", 2)]
    public async Task A_skip_needs_an_entry_that_matches_both_test_and_reason(string list, int exitCode)
    {
        _checkout.Write(StubCheckout.AllowedSkips, list);
        _checkout.WriteReport(("Attack", "too busy: <load> &\nmore\n"));
        Assert.Equal(exitCode, (await CheckAsync()).ExitCode);
    }

    [Fact]
    public async Task Each_unlisted_skip_is_named_with_its_reason()
    {
        _checkout.Write(StubCheckout.AllowedSkips, "Some.Tests.B  listed");
        _checkout.WriteReport(("A", "no engine"), ("B", "listed"), ("C", "no browser"));
        const string Prefix = $"skipped, and not in {StubCheckout.AllowedSkips}: Some.Tests";
        Assert.Equal([$"{Prefix}.A: no engine", $"{Prefix}.C: no browser"], (await CheckAsync()).Lines);
    }

    [Theory]
    [InlineData("")]
    [InlineData("""<assembly id="1" skipped="1"><case outcome="skipped" /></assembly>""")]
    public async Task A_report_in_an_unknown_format_is_an_error(string report)
    {
        _checkout.Write(StubCheckout.Report, report);
        Assert.Equal(2, (await CheckAsync()).ExitCode);
    }

    [Fact]
    public async Task The_checked_in_list_is_valid_and_does_not_excuse_missing_engines()
    {
        var list = await File.ReadAllTextAsync(Path.Combine(SourceTree.Root, StubCheckout.AllowedSkips));
        _checkout.Write(StubCheckout.AllowedSkips, list);
        _checkout.WriteReport(("A", "not root: network namespaces and engines need it"));
        Assert.Equal(1, (await CheckAsync()).ExitCode);
    }

    private Task<(int ExitCode, string[] Lines)> CheckAsync() =>
        _checkout.RunAsync($"scripts/check-skips {StubCheckout.AllowedSkips} {StubCheckout.Report}");
}
