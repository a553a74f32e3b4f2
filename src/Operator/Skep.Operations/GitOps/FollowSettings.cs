using System.Text.Json.Serialization;

namespace Skep.Operations.GitOps;

/// <summary>What the leader's skep needs to deploy a repository: the data of its secret. Later versions only add to it.</summary>
/// <param name="Branch">Empty for the repository's default.</param>
/// <param name="Arguments">Those of skep deploy.</param>
/// <param name="Token">For git over https, and for the forge; with USER: in front where the user matters.</param>
/// <param name="SopsKey">The text of an age key file.</param>
/// <param name="Forge">The kind of the forge that is told how commits stand; null for none.</param>
public sealed record FollowSettings(string Url, string Branch, IReadOnlyList<string> Arguments, string? Token, string? SopsKey,
    string? Forge)
{
    public const int CurrentVersion = 1;

    /// <summary>The forge's own URL, if it is served under a path.</summary>
    public string? ForgeUrl { get; init; }

    /// <summary>0 in the settings that release 0.2.0 has stored.</summary>
    public int Version { get; init; }

    /// <summary>Such a project keeps its commit status named skep, and an unset variable is only a warning.</summary>
    [JsonIgnore]
    public bool IsFromRelease020 => Version == 0;

    /// <summary>The folder that git clone would make. A project without a name is called so.</summary>
    [JsonIgnore]
    public string Folder => WithoutGit(Url).Split('/', ':')[^1] is not ("" or "." or "..") and var name ? name : "app";

    /// <summary>The name under which the repository is followed.</summary>
    [JsonIgnore]
    public string Name => Arguments.Zip(Arguments.Skip(1)).FirstOrDefault(pair => pair.First == "-p").Second ?? Folder;

    public static string WithoutGit(string path) => (path.TrimEnd('/') is [.. var rest, '.', 'g', 'i', 't'] ? rest : path).TrimEnd('/');
}

[JsonSerializable(typeof(FollowSettings))]
internal sealed partial class FollowJson : JsonSerializerContext;
