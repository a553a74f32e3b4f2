namespace Skep.Volumes.Files;

/// <summary>The entries that Skep keeps directly in a volume's directory. A copy neither sends nor removes them.</summary>
internal static class VolumeLayout
{
    /// <summary>Data that is arriving, and is not in use yet.</summary>
    public const string Incoming = ".skep-incoming";

    /// <summary>Data that was replaced.</summary>
    public const string Aside = ".skep-aside";

    public static bool IsReserved(string name) => name is Incoming or Aside;
}
