using Skep.Compose.Folders;
using Skep.Compose.Model;

namespace Skep.Compose;

/// <summary>The inputs of a whole translation.</summary>
/// <param name="Names">The name in the cluster of each config and secret, by "configs.KEY" or "secrets.KEY".</param>
internal sealed record ProjectContext(
    Project Project, IProjectFiles Files, ProjectState State, ProjectFolders Folders, IReadOnlyDictionary<string, string> Names);

/// <summary>One attempt to translate one service, and what the service needs besides its spec.</summary>
internal sealed class ServiceContext(ProjectContext context, string key)
{
    public Project Project => context.Project;

    public ProjectState State => context.State;

    public ProjectFolders Folders => context.Folders;

    public string Key => key;

    public Model.Service Service { get; } = context.Project.Services[key];

    /// <summary>Its name in the cluster.</summary>
    public string Name { get; } = ClusterName.Of(context.Project.Name, key);

    public ServiceSpec? Running => State.Running.GetValueOrDefault(Name);

    /// <summary>Null if that is not known.</summary>
    public ImageSettings? Image => State.Images.GetValueOrDefault(Service.Image ?? "");

    public bool IsForUntrusted => Docker.NodeTrust.OptsIn(Service.Deploy?.Placement?.Constraints);

    /// <summary>Whether to translate as release 0.2.0 did. A service keeps that form until it changes anyway.</summary>
    public bool IsLegacy { get; init; }

    /// <summary>Who owns the shipped files that the project folder's owner owns here.</summary>
    public CheckoutOwner Owner { get; init; } = context.Files.Owner;

    public Findings Findings { get; } = new();

    public List<WantedFile> Configs { get; } = [];

    public List<WantedFile> Secrets { get; } = [];

    /// <summary>The volumes that the system image fills for it.</summary>
    public List<FileVolume> FileVolumes { get; } = [];

    /// <summary>Whether its mounts would be translated better with <see cref="ProjectState.SystemImage"/>.</summary>
    public bool WantsSystemImage { get; set; }

    public string NameOf(string kind, string source) => context.Names.GetValueOrDefault($"{kind}.{source}")
        ?? throw new FormatException($"services.{key}.{kind}: {source} is not defined");

    public void Note(string setting, string text) => Findings.Note($"services.{key}.{setting}", text);

    public void Warn(string setting, string text) => Findings.Warn($"services.{key}.{setting}", text);

    public void Refuse(string setting, string text) => Findings.Refuse($"services.{key}.{setting}", text);

    /// <summary>The files as <see cref="Owner"/> would have them.</summary>
    public ProjectPath AsOwned(ProjectPath path)
    {
        const uint GroupWrite = 0b010_000;
        var local = context.Files.Owner;
        uint ModeOf(ProjectEntry entry) =>
            Owner.IsGroupWritable == local.IsGroupWritable || entry.Kind == EntryKind.Link || !entry.IsPublic ? entry.Mode
            : Owner.IsGroupWritable ? entry.Mode | GroupWrite
            : entry.Mode & ~GroupWrite;
        ProjectEntry Owned(ProjectEntry entry) => entry.Uid == local.Uid
            ? entry with { Uid = Owner.Uid, Gid = entry.Gid == local.Gid ? Owner.Gid : entry.Gid, Mode = ModeOf(entry) }
            : entry;
        return Owner == local ? path : path with { Entries = [.. path.Entries.Select(Owned)] };
    }
}
