using System.Runtime.Versioning;
using Xunit;

namespace Skep.UnitTests.Scripts;

/// <summary>What makes .ci/run and ./test fail although no test does.</summary>
[SupportedOSPlatform("linux")]
public sealed class CiGuardTests : IDisposable
{
    private readonly StubCheckout _checkout = new();

    public void Dispose() => _checkout.Dispose();

    [Theory]
    [InlineData("scripts/install-engine", "real engines")]
    [InlineData("scripts/fetch-test-programs", "test programs")]
    [InlineData("scripts/install-chromium", "a browser")]
    [InlineData("scripts/fetch-axe", "axe-core")]
    public async Task A_missing_prerequisite_fails_only_CI(string script, string what)
    {
        _checkout.Stub(script, "echo no mirror >&2; exit 3");
        await ExpectAsync(".ci/run", 1, $"test: missing {what}: no mirror", "0 passed, 1 failed, 0 skipped");
        await ExpectAsync("./test", 0, $"test: skipping tests that need {what}: no mirror", "1 passed, 0 failed, 0 skipped");
    }

    [Fact]
    public async Task Missing_shellcheck_fails_CI()
    {
        _checkout.Remove("bin/shellcheck");
        await ExpectAsync(".ci/run", 1, "check: shellcheck FAILED", "1 passed, 0 failed, 0 skipped");
    }

    [Fact]
    public async Task A_long_line_fails_CI()
    {
        _checkout.Stub("scripts/check-line-length", "exit 1");
        await ExpectAsync(".ci/run", 1, "check: no new line over 140 columns FAILED", "1 passed, 0 failed, 0 skipped");
    }

    [Theory]
    [InlineData(".ci/run")]
    [InlineData("./test")]
    public async Task Failed_packaging_is_a_failure(string command)
    {
        _checkout.Stub("package", "exit 1");
        await ExpectAsync(command, 1, "test: ./package failed", "0 passed, 1 failed, 0 skipped");
    }

    [Fact]
    public async Task A_skip_fails_only_CI_and_only_until_it_is_listed()
    {
        _checkout.WriteReport(("Upgrade", "no history"));
        const string Unlisted = $"test: skipped, and not in {StubCheckout.AllowedSkips}: Some.Tests.Upgrade: no history";
        await ExpectAsync(".ci/run", 1, Unlisted, "1 passed, 1 failed, 1 skipped");
        await ExpectAsync("./test", 0, "test: Skep.EndToEnd", "1 passed, 0 failed, 1 skipped");

        _checkout.Write(StubCheckout.AllowedSkips, "Some.Tests.Upgrade  no history");
        await ExpectAsync(".ci/run", 0, "test: Skep.EndToEnd", "1 passed, 0 failed, 1 skipped");
    }

    private async Task ExpectAsync(string command, int exitCode, string line, string summary)
    {
        var result = await _checkout.RunAsync(command);
        Assert.Contains(line, result.Lines);
        Assert.Equal((exitCode, summary), (result.ExitCode, result.Lines[^1]));
    }
}
