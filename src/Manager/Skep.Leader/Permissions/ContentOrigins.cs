using System.Security.Cryptography;
using Google.Protobuf;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>Keeps a limited user's configs and secrets from services with host access. See <see cref="ContentWriter"/>.</summary>
public static class ContentOrigins
{
    /// <summary>Sets the mark of the config or secret that a request writes, whatever mark it was sent with.</summary>
    internal static IMessage Mark(ClusterState state, Permit writer, IMessage request)
    {
        switch (request)
        {
            case CreateConfigRequest { Spec.Annotations: not null } create:
                create = create.Clone();
                Mark(create.Spec.Annotations, ContentWriter.Of(writer));
                return create;
            case CreateSecretRequest { Spec.Annotations: not null } create:
                create = create.Clone();
                Mark(create.Spec.Annotations, ContentWriter.Of(writer));
                return create;
            case UpdateConfigRequest { Spec.Annotations: not null } update when state.Configs.TryGetValue(update.ConfigId, out var config):
                update = update.Clone();
                Mark(update.Spec.Annotations,
                    WriterAfter(writer, config, update.Spec.Data, Equals(config.Spec.Templating, update.Spec.Templating)));
                return update;
            case UpdateSecretRequest { Spec.Annotations: not null } update when state.Secrets.TryGetValue(update.SecretId, out var secret):
                update = update.Clone();
                Mark(update.Spec.Annotations,
                    WriterAfter(writer, secret, update.Spec.Data, Equals(secret.Spec.Templating, update.Spec.Templating)));
                return update;
            default:
                return request;
        }
    }

    /// <summary>It holds for admins too, whose commands find configs and secrets by name.</summary>
    /// <param name="present">Null for a new service. What it has already passes.</param>
    /// <returns>Null if the write is allowed.</returns>
    public static string? RefusalOf(ClusterState state, ServiceSpec? present, ServiceSpec wanted)
    {
        var claims = new VolumeClaims(state);
        IEnumerable<(string Kind, IContent Content, string Writer)> Unproven(ServiceSpec? spec) =>
            from file in FilesOf(state, spec)
            let writer = ContentWriter.Of(file.Content.Annotations?.Labels)
            where writer is not null
            group (file.Kind, file.Content, writer) by writer into files
            let permit = ContentWriter.PermitOf(files.Key)
            where claims.All(spec, permit).Any(claim => VolumeClaims.IsBeyond(permit, claim))
            from file in files
            select file;
        if (Unproven(wanted).ToList() is not [_, ..] unproven)
            return null;
        return unproven.ExceptBy(Unproven(present).Select(file => file.Content.Id), file => file.Content.Id).Select(file =>
            $"{wanted.Annotations.Name} has host access, and the {file.Kind} {file.Content.Annotations!.Name} was written by "
            + $"{(file.Writer == Permit.Deployer ? "a deployer" : "an operator")}. As an admin, deploy a Compose file that has its "
            + $"content, or create the {file.Kind} under another name").FirstOrDefault();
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

    private static void Mark(Annotations annotations, string? writer)
    {
        if (writer is null || annotations.Labels.ContainsKey(RecordLabels.Kind))
            annotations.Labels.Remove(ContentWriter.Label);
        else
            annotations.Labels[ContentWriter.Label] = writer;
    }
}
