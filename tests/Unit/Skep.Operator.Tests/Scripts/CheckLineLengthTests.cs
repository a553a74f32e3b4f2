using System.Runtime.Versioning;
using Xunit;

namespace Skep.UnitTests.Scripts;

/// <summary>scripts/check-line-length, in a repository that had one long line before the script was added.</summary>
[SupportedOSPlatform("linux")]
public sealed class CheckLineLengthTests : IAsyncLifetime
{
    private const string Script = "scripts/check-line-length";

    private static readonly string OldLine = "old: " + new string('o', 150);
    private static readonly string NewLine = new('n', 141);

    private readonly StubCheckout _checkout = new();

    public async ValueTask InitializeAsync()
    {
        _checkout.UseRealTool("git");
        _checkout.UseRealTool("tail");
        _checkout.UseRealScript(Script);
        _checkout.Write("src/Old.cs", $"{OldLine}\n");
        await GitAsync("init");
        await CommitAsync();
    }

    public ValueTask DisposeAsync()
    {
        _checkout.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData("src/New.cs", 'x', 140, 0)]
    [InlineData("src/New.cs", 'x', 141, 1)]
    [InlineData("src/New.cs", '…', 140, 0)]
    [InlineData("src/New.cs", '…', 141, 1)]
    [InlineData("lab/new", 'x', 141, 1)]
    [InlineData("docs/new.md", 'x', 141, 0)]
    [InlineData("src/packages.lock.json", 'x', 141, 0)]
    public async Task An_untracked_file_of_code_may_have_140_characters_in_a_line(string path, char letter, int count, int exitCode)
    {
        _checkout.Write(path, new string(letter, count) + "\n");
        Assert.Equal(exitCode, (await _checkout.RunAsync(Script)).ExitCode);
    }

    [Fact]
    public async Task An_added_line_is_reported_before_and_after_it_is_committed()
    {
        _checkout.Write("src/Old.cs", $"{OldLine}\n{NewLine}\n");
        await ExpectAsync(Script, 1, "src/Old.cs:2: this line is over 140 columns");
        await CommitAsync();
        await CommitAsync();
        await ExpectAsync(Script, 1, "src/Old.cs:2: this line is over 140 columns");
    }

    [Fact]
    public async Task An_old_line_may_be_moved_and_indented()
    {
        _checkout.Remove("src/Old.cs");
        _checkout.Write("src/Moved.cs", $"first\n    {OldLine}\n");
        await ExpectAsync(Script, 0);
    }

    [Fact]
    public async Task An_old_line_may_not_be_changed_or_copied()
    {
        _checkout.Write("src/Old.cs", $"{OldLine};\n");
        await ExpectAsync(Script, 1, "src/Old.cs:1: this line is over 140 columns");
        _checkout.Write("src/Old.cs", $"{OldLine}\n{OldLine}\n");
        await ExpectAsync(Script, 1, "src/Old.cs:2: this line is over 140 columns");
    }

    [Fact]
    public async Task A_shallow_clone_checks_what_was_added_after_its_oldest_commit()
    {
        _checkout.Write("src/Committed.cs", $"{NewLine};\n");
        await CommitAsync();
        await GitAsync("clone --no-local --depth 1 . shallow");
        _checkout.Write("shallow/src/New.cs", $"{NewLine}\n");
        await ExpectAsync($"shallow/{Script}", 1,
            "check-line-length: this clone is shallow, so the lines of its oldest commit count as old",
            "src/New.cs:1: this line is over 140 columns");
    }

    [Fact]
    public async Task An_export_passes_and_says_that_nothing_is_checked()
    {
        await GitAsync("checkout-index --all --prefix export/");
        await ExpectAsync($"export/{Script}", 0, "check-line-length: nothing is checked, because this is not a Git checkout");
    }

    private async Task ExpectAsync(string command, int exitCode, params string[] lines)
    {
        var result = await _checkout.RunAsync(command);
        Assert.Equal(lines, result.Lines);
        Assert.Equal(exitCode, result.ExitCode);
    }

    private async Task CommitAsync()
    {
        await GitAsync("add --all");
        await GitAsync("-c user.name=test -c user.email=test@example.com commit --allow-empty --message change");
    }

    private async Task GitAsync(string arguments) => Assert.Equal(0, (await _checkout.RunAsync($"git {arguments}")).ExitCode);
}
