using Google.Protobuf.Collections;

namespace Skep.Leader.Control.Templates;

/// <summary>Checks the templates in a container's spec: in the values of its environment, its mounts and its host name.</summary>
internal static class ContainerTemplates
{
    public static void Validate(Wire.ContainerSpec container)
    {
        foreach (var variable in container.Env)
        {
            var equals = variable.IndexOf('=', StringComparison.Ordinal);
            if (equals >= 0)
                Validate(variable[(equals + 1)..], $"expanding env failed: expanding env \"{variable}\"");
        }
        foreach (var mount in container.Mounts)
        {
            Validate(mount.Source, $"expanding mounts failed: expanding mount source \"{mount.Source}\"");
            Validate(mount.Target, $"expanding mounts failed: expanding mount target \"{mount.Target}\"");
            Validate(mount.VolumeOptions?.Labels, "expanding mounts failed: expanding volume labels");
            Validate(mount.VolumeOptions?.DriverConfig?.Options, "expanding mounts failed: expanding volume driver config");
        }
        Validate(container.Hostname, "expanding hostname failed");
    }

    private static void Validate(MapField<string, string>? values, string place)
    {
        foreach (var (key, value) in values ?? [])
            Validate(value, $"{place}: expanding map entry \"{key}\"=\"{value}\"");
    }

    private static void Validate(string text, string place)
    {
        try
        {
            TemplateCheck.Check(text);
        }
        catch (FormatException mistake)
        {
            throw Refusals.InvalidArgument($"{place}: {mistake.Message}");
        }
    }
}
