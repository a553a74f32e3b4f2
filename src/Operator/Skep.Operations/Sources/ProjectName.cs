using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Skep.Operations.Sources;

/// <summary>Reads a project's name without Compose, where it is written plainly.</summary>
internal static partial class ProjectName
{
    /// <param name="files">The texts of the Compose files, in their order.</param>
    /// <param name="folder">The name of the project's folder.</param>
    /// <returns>Null if only Compose can tell: for variables, merges, tags, and names that it would normalize.</returns>
    public static string? Of(IEnumerable<string> files, string folder)
    {
        var name = folder;
        foreach (var text in files)
        {
            if (Parse(text) is not { Children: var keys } || keys.ContainsKey("<<"))
                return null;
            if (keys.TryGetValue("name", out var given))
                name = given is YamlScalarNode { Tag.IsEmpty: true, Value: { } value and not "null" } ? value : "";
        }
        return Plain().IsMatch(name) ? name : null;
    }

    private static YamlMappingNode? Parse(string text)
    {
        try
        {
            var stream = new YamlStream();
            stream.Load(new StringReader(text));
            return stream.Documents is [var only] ? only.RootNode as YamlMappingNode : null;
        }
        catch (Exception e) when (e is YamlException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"^[a-z][a-z0-9_-]*\z")]
    private static partial Regex Plain();
}
