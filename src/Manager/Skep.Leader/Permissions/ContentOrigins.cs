using System.Security.Cryptography;
using Google.Protobuf;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.State.Namespaces;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>
/// Keeps what a limited user has written from services with host access, and from the projects that come later. See
/// <see cref="ContentWriter"/> and <see cref="WriterRecord"/>.
/// </summary>
public static class ContentOrigins
{
    /// <summary>It holds for admins too, whose commands find everything by name.</summary>
    /// <param name="before">The cluster that has <paramref name="present"/>.</param>
    /// <param name="present">Null for a new service. What it has already passes.</param>
    /// <returns>Null if the write is allowed.</returns>
    public static string? RefusalOf(VolumeClaims before, ServiceSpec? present, VolumeClaims after, ServiceSpec wanted)
    {
        var added = UnprovenOf(after, wanted);
        if (added.Count > 0 && present is not null)
            added = [.. added.Except(UnprovenOf(before, present))];
        if (added.Count == 0)
            return null;
        var service = wanted.Annotations.Name;
        if (added.Find(one => one.Record is null) is { } file)
        {
            return $"{service} {file.Reason}. As an admin, deploy a Compose file that has its content, "
                + "or create it under another name";
        }
        var users = (
            from one in added
            where one.Record!.Kind == WriterRecord.Volume
            from user in before.UsersOf(new(InnerNames.FullNameOf(one.Record!)))
            where user.Annotations.Name != service && Control.Names.Sees(wanted.Annotations, user.Annotations)
            select user.Annotations.Name).Distinct().Order(StringComparer.Ordinal).ToList();
        var configs = added.Select(one => WriterRecords.ConfigOf(after.State, one.Record!, wanted)).Distinct();
        var reasons = added.GroupBy(one => one.Has, one => one.Objection)
            .Select(same => $"has {same.Key}, {string.Join(", ", same.Distinct())}");
        return $"{service} {string.Join("; ", reasons)}. As an admin, delete what you do not trust"
            + (users.Count == 0 ? "" : $", and check the other services with these volumes ({string.Join(", ", users)}). "
                + "Only admins can change a service that writes to a volume of one with host access")
            + $". Then accept the rest: docker config rm {string.Join(' ', configs)}";
    }

    /// <summary>Why a service could not be deployed anew, each as the rest of a sentence about it.</summary>
    public static IEnumerable<string> Audit(VolumeClaims claims, ServiceSpec spec) =>
        UnprovenOf(claims, spec).Select(one => one.Reason);

    /// <summary>Sets the mark of the config or secret that a request writes, whatever mark it was sent with.</summary>
    /// <remarks>Only content that would get no mark keeps the one that is sent: an admin's rollback may copy a limited user's.</remarks>
    internal static IMessage Mark(ClusterState state, Permit writer, IMessage request) => request switch
    {
        CreateConfigRequest create => Marked(create, copy => copy.Spec?.Annotations, ContentWriter.Of(writer) ?? SentMark(create.Spec)),
        CreateSecretRequest create => Marked(create, copy => copy.Spec?.Annotations, ContentWriter.Of(writer)),
        UpdateConfigRequest { Spec: { } spec } update when state.Configs.TryGetValue(update.ConfigId, out var config) =>
            Marked(update, copy => copy.Spec.Annotations,
                WriterAfter(writer, config, spec.Data, Equals(config.Spec.Templating, spec.Templating)) ?? SentMark(spec)),
        UpdateSecretRequest { Spec: { } spec } update when state.Secrets.TryGetValue(update.SecretId, out var secret) =>
            Marked(update, copy => copy.Spec.Annotations,
                WriterAfter(writer, secret, spec.Data, Equals(secret.Spec.Templating, spec.Templating))),
        _ => request,
    };

    private static string? SentMark(ConfigSpec? spec) =>
        spec is { Data.IsEmpty: false } ? spec.Annotations?.Labels.GetValueOrDefault(ContentWriter.Label) : null;

    private static List<Unproven> UnprovenOf(VolumeClaims claims, ServiceSpec spec)
    {
        var state = claims.State;
        var files =
            from file in FilesOf(state, spec)
            let writer = ContentWriter.Of(file.Content.Annotations?.Labels)
            where writer is not null
            let what = $"the {file.Kind} {file.Content.Annotations!.Name}"
            select (Writer: ContentWriter.PermitOf(writer), What: what, Key: file.Content.Id, Record: (WriterRecord?)null);
        // Skep's helpers have host access, but only copy the volumes that they mount.
        var sources = VolumeLabels.IsSkeps(spec.Annotations.Labels) ? [] : claims.SourcesOf(spec);
        var records =
            from source in sources
            from use in WriterRecords.Of(state, source)
            where use.Record.Writer is not null
            select (Writer: PermitOf(use.Record), What: NounOf(use.Record, spec), Key: use.Name, Record: (WriterRecord?)use.Record);
        var fed =
            from input in files.Concat(records)
            group input by input.Writer into inputs
            where claims.IsBeyond(inputs.Key, spec)
            let who = inputs.Key.Namespace.Length > 0 ? $"a user of the namespace {inputs.Key.Namespace}"
                : inputs.Key.Project.Length > 0 ? "a deployer"
                : "an operator"
            from input in inputs
            select new Unproven("host access", $"and {input.What} was written by {who}", input.Key, input.Record);
        var project = FullName.Short(spec.Annotations.Label(DockerLabels.Stack) ?? "");
        var taken =
            from use in project.Contains('_', StringComparison.Ordinal) ? WriterRecords.Of(state, spec) : []
            where use.Record.Namespace == spec.Annotations.Namespace
            where use.Record.Project is { } other && project.StartsWith($"{other}_", StringComparison.Ordinal)
                && use.Name.StartsWith($"{project}_", StringComparison.Ordinal)
            select new Unproven(
                NounOf(use.Record, spec), $"which the deployer of {use.Record.Project} has used as its own", use.Name, use.Record);
        return [.. fed, .. taken];
    }

    private static Permit PermitOf(WriterRecord record) => record is { Writer: WriterRecord.Team, Namespace: not "" }
        ? Permit.Of(role: null, record.Namespace)
        : ContentWriter.PermitOf(record.Writer!);

    private static string NounOf(WriterRecord record, ServiceSpec user)
    {
        var name = record.Namespace == user.Annotations.Namespace ? record.Name : InnerNames.FullNameOf(record);
        return record.Kind switch
        {
            WriterRecord.Volume => $"the volume {name}",
            WriterRecord.Network => $"the network {name}",
            _ => $"an image of {name}",
        };
    }

    private static IEnumerable<(string Kind, IContent Content)> FilesOf(ClusterState state, ServiceSpec? spec)
    {
        foreach (var use in spec?.Task?.Container?.Configs ?? [])
        {
            if (state.Configs.TryGetValue(use.ConfigId, out var config))
                yield return ("config", config);
        }
        foreach (var use in spec?.Task?.Container?.Secrets ?? [])
        {
            if (state.Secrets.TryGetValue(use.SecretId, out var secret))
                yield return ("secret", secret);
        }
    }

    /// <summary>Whoever sends the same content again vouches for it. That never makes an admin's content a limited user's.</summary>
    /// <param name="isSameKind">Whether both are templates, or neither is. An update with the same data keeps the present kind.</param>
    private static string? WriterAfter(Permit writer, IContent present, ByteString data, bool isSameKind)
    {
        var former = ContentWriter.Of(present.Annotations?.Labels);
        var isReplaced = !data.IsEmpty && !CryptographicOperations.FixedTimeEquals(data.Span, present.Data.Span);
        return isReplaced || (!data.IsEmpty && isSameKind && former is not null) ? ContentWriter.Of(writer) : former;
    }

    /// <summary>Copies the request only if its mark is wrong. Records get none.</summary>
    private static T Marked<T>(T request, Func<T, Annotations?> annotationsOf, string? writer)
        where T : IDeepCloneable<T>
    {
        if (annotationsOf(request)?.Labels is not { } labels)
            return request;
        var mark = labels.ContainsKey(RecordLabels.Kind) ? null : writer;
        if (labels.GetValueOrDefault(ContentWriter.Label) == mark)
            return request;
        request = request.Clone();
        if (mark is null)
            annotationsOf(request)!.Labels.Remove(ContentWriter.Label);
        else
            annotationsOf(request)!.Labels[ContentWriter.Label] = mark;
        return request;
    }

    /// <param name="Key">Tells apart two with the same reason, such as two versions of a shipped folder.</param>
    /// <param name="Record">Null for a config or secret, which has its own mark.</param>
    private sealed record Unproven(string Has, string Objection, string Key, WriterRecord? Record)
    {
        public string Reason => $"has {Has}, {Objection}";
    }
}
