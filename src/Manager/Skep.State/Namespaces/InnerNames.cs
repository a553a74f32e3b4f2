using Skep.Docker;
using Skep.Docker.Access;
using Skep.Wire;

namespace Skep.State.Namespaces;

/// <summary>Translates specs between a namespace and the whole cluster. Both ways change their argument, and do nothing to what is translated already.</summary>
public static class InnerNames
{
    /// <summary>The label by which the docker command finds the objects of a stack.</summary>
    public const string StackLabel = "com.docker.stack.namespace";

    /// <summary>Gives full names to all that a service of a namespace names: its stack, volumes, secrets and configs.</summary>
    public static void Widen(ServiceSpec spec)
    {
        if (spec.Annotations.Namespace is not { Length: > 0 } space)
            return;
        Widen(spec.Annotations);
        var volumes = FullName.VolumesOf(space);
        Rename(spec.Task, name => Full(name, space), volume => volume.StartsWith(volumes, StringComparison.Ordinal) ? volume : volumes + volume);
    }

    /// <summary>Gives its full name to the stack of an object of a namespace.</summary>
    public static void Widen(Annotations annotations)
    {
        if (annotations.Namespace is { Length: > 0 } space && annotations.Labels.TryGetValue(StackLabel, out var stack))
            annotations.Labels[StackLabel] = Full(stack, space);
    }

    public static void Narrow(Annotations annotations, TaskSpec? task = null)
    {
        if (annotations.Namespace is not { Length: > 0 } space)
            return;
        annotations.Name = FullName.Short(annotations.Name);
        if (annotations.Labels.TryGetValue(StackLabel, out var stack))
            annotations.Labels[StackLabel] = FullName.Short(stack);
        var volumes = FullName.VolumesOf(space);
        Rename(task, FullName.Short, volume => volume.StartsWith(volumes, StringComparison.Ordinal) ? volume[volumes.Length..] : volume);
    }

    /// <summary>A sentence as a namespace reads it.</summary>
    public static string Narrow(string text, string space) => space.Length == 0 ? text : text.Replace($"@{space}", "", StringComparison.Ordinal);

    /// <summary>What the whole cluster calls the record's volume, network or repository.</summary>
    public static string FullNameOf(WriterRecord record) => record switch
    {
        { Namespace: "" } => record.Name,
        { Kind: WriterRecord.Volume } => FullName.VolumesOf(record.Namespace) + record.Name,
        { Kind: WriterRecord.Image } => BuiltInRegistry.PrefixOf(record.Namespace) + record.Name,
        _ => FullName.Of(record.Name, record.Namespace),
    };

    private static string Full(string name, string space) => FullName.IsIn(name, space) ? name : FullName.Of(name, space);

    private static void Rename(TaskSpec? task, Func<string, string> content, Func<string, string> volume)
    {
        if (task?.Container is not { } container)
            return;
        foreach (var secret in container.Secrets)
            secret.SecretName = content(secret.SecretName);
        foreach (var config in container.Configs)
            config.ConfigName = content(config.ConfigName);
        foreach (var mount in container.Mounts.Where(mount => mount is { Type: Mount.Types.Type.Volume, Source.Length: > 0 }))
            mount.Source = volume(mount.Source);
    }
}
