namespace Skep.Docker;

/// <summary>Where skep volume fill finds its volumes and their archives. Stored specs rely on these paths.</summary>
public static class FilePlaces
{
    public const string Volumes = "/volumes";

    /// <summary>A part of the gzipped archive, as a secret.</summary>
    public static string SecretOf(string volume, int part) => FormattableString.Invariant($"/run/secrets/{volume}.{part}");

    /// <summary>The archive in the image.</summary>
    public static string LayerOf(string volume) => $"/{volume}.tar";
}
