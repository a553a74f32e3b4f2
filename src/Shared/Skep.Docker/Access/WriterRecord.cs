namespace Skep.Docker.Access;

/// <summary>
/// Says that a user other than an admin has written a volume, a network or a repository of the built-in registry. These
/// cannot carry the mark of <see cref="ContentWriter"/>. An admin accepts what was written by removing the record.
/// </summary>
/// <param name="Kind"><see cref="Volume"/>, <see cref="Network"/> or <see cref="Image"/>.</param>
/// <param name="Name">Within <see cref="Namespace"/>. That of a volume may have templates.</param>
public sealed record WriterRecord(string Kind, string Name)
{
    public const string Volume = "volume-writer", Network = "network-writer", Image = "image-writer";

    /// <summary>The <see cref="Writer"/> for all users of a namespace, because they have the same host access.</summary>
    public const string Team = "team";

    private const string NameLabel = $"{RecordLabels.Prefix}writer.of";
    private const string RoleLabel = $"{RecordLabels.Prefix}writer.role";
    private const string ProjectLabel = $"{RecordLabels.Prefix}writer.project";

    public static ReadOnlySpan<byte> Content =>
        "A user other than an admin has written this. Remove this config to accept it as an admin's.\n"u8;

    /// <summary>The namespace in which it was written. The record is one of its configs, and is removed with it.</summary>
    public string Namespace { get; init; } = "";

    /// <summary>The role that has chosen its content; null if only the name was used.</summary>
    public string? Writer { get; init; }

    /// <summary>The project that has taken the name as its own, if a later project with a longer name could mean it too.</summary>
    public string? Project { get; init; }

    /// <summary>That of a repository begins with PROJECT_ too, and so counts towards the project's limit of configs.</summary>
    public string ConfigName =>
        RecordLabels.NameOf(Name.Replace("/", "_/", StringComparison.Ordinal), Kind) + (Namespace.Length > 0 ? $"@{Namespace}" : "");

    /// <returns>Null for an admin, who leaves no record.</returns>
    public static string? WriterOf(Permit permit) => permit is { Role: < Role.Admin, Namespace: not "" } ? Team : ContentWriter.Of(permit);

    /// <param name="name">Without that of its namespace.</param>
    public static bool IsConfigName(string name) =>
        Array.Exists([Volume, Network, Image], kind => name.EndsWith($".{kind}", StringComparison.OrdinalIgnoreCase));

    /// <returns>Null if this is another config.</returns>
    public static WriterRecord? Parse(string name, IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(RecordLabels.Kind) is (Volume or Network or Image) and var kind
        && labels.TryGetValue(NameLabel, out var subject)
        && new WriterRecord(kind, subject) { Namespace = name.Split('@') is [_, var space] ? space : "" } is var record
        && record.ConfigName == name
            ? record with { Writer = labels.GetValueOrDefault(RoleLabel), Project = labels.GetValueOrDefault(ProjectLabel) }
            : null;

    /// <summary>An operator can give a service less host access than a deployer or a team, so its mark outlasts theirs.</summary>
    public WriterRecord After(WriterRecord? former) => this with
    {
        Writer = former?.Writer is null or Permit.Deployer or Team ? Writer ?? former?.Writer : former.Writer,
        Project = former?.Project ?? Project,
    };

    public Dictionary<string, string> ToLabels()
    {
        var labels = new Dictionary<string, string> { [RecordLabels.Kind] = Kind, [NameLabel] = Name };
        if (Writer is not null)
            labels[RoleLabel] = Writer;
        if (Project is not null)
            labels[ProjectLabel] = Project;
        return labels;
    }
}
