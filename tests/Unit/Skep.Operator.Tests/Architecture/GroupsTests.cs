using System.Xml.Linq;
using Xunit;

namespace Skep.UnitTests.Architecture;

/// <summary>The folders below src say where code runs, and references between them run one way: ARCHITECTURE.md.</summary>
public sealed class GroupsTests
{
    private static readonly Dictionary<string, string[]> s_allowed = new()
    {
        ["Shared"] = ["Shared"],
        ["Manager"] = ["Manager", "Shared"],
        ["Deploy"] = ["Deploy", "Shared"],
        // Not "Addons": what two add-ons share belongs in Deploy or Shared.
        ["Addons"] = ["Deploy", "Shared"],
        ["Operator"] = ["Operator", "Addons", "Deploy", "Shared"],
        ["Lab"] = ["Lab", "Operator", "Manager", "Shared"],
    };

    /// <summary>References against the direction, each with its reason.</summary>
    private static readonly (string From, string To)[] s_exceptions =
    [
        ("Skep.Dashboard", "Skep.History"), // both programs show the history
        ("Skep.Operations", "Skep.History"), // skep history with stock managers
        ("Skep.Operations", "Skep.Storage"), // skep restore writes a data directory
        ("Skep.Operations", "Skep.Stock"), // and reads that of a stock manager
        ("Skep.Capacity", "Skep.Raft"), // it simulates commits with the real code
    ];

    private static readonly string s_source = Path.Combine(SourceTree.Root, "src");

    public static TheoryData<string> Projects => [.. ProjectFiles().Select(file => Path.GetRelativePath(s_source, file))];

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_references_only_the_groups_below_its_own(string project)
    {
        var file = Path.Combine(s_source, project);
        var forbidden =
            from reference in XDocument.Load(file).Descendants("ProjectReference")
            let target = Path.GetFullPath(reference.Attribute("Include")!.Value, Path.GetDirectoryName(file)!)
            where !s_allowed[GroupOf(file)].Contains(GroupOf(target))
            where !s_exceptions.Contains((Path.GetFileNameWithoutExtension(file), Path.GetFileNameWithoutExtension(target)))
            select Path.GetRelativePath(s_source, target);
        Assert.Empty(forbidden);
    }

    [Fact]
    public void The_architecture_page_names_every_project()
    {
        var page = File.ReadAllText(Path.Combine(SourceTree.Root, "ARCHITECTURE.md"));
        Assert.All(ProjectFiles(), file => Assert.Contains($"`{Path.GetFileNameWithoutExtension(file)}`", page));
    }

    private static string[] ProjectFiles() => Directory.GetFiles(s_source, "*.csproj", SearchOption.AllDirectories);

    private static string GroupOf(string file) => Path.GetRelativePath(s_source, file).Split('/')[0];
}
