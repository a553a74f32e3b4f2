using Skep.History;
using Xunit;

namespace Skep.UnitTests.History;

public sealed class ProjectHistoryTests
{
    [Theory]
    [InlineData("wiki", "wiki_web", true)]
    [InlineData("wiki", "wikipedia_web", false)]
    [InlineData("wiki@team", "wiki_web@team", true)]
    [InlineData("wiki@team", "wiki_web", false)]
    public void A_project_has_the_entries_of_its_services(string project, string service, bool isIncluded) =>
        Assert.Equal(isIncluded, new HistoryQuery { Project = project }.IsOfProject(new() { At = default, Kind = "service", Name = service, What = "created" }));
}
