using Skep.ManPages;
using Xunit;

namespace Skep.UnitTests.Architecture;

public sealed class CliReferenceTests
{
    [Fact]
    public void The_CLI_reference_is_up_to_date()
    {
        var page = File.ReadAllText(Path.Combine(SourceTree.Root, CliReference.Page));
        Assert.True(
            page == CliReference.ToMarkdown(),
            $"{CliReference.Page} is out of date. Run: {CliReference.RegenerateCommand}");
    }
}
