namespace Skep.Volumes.Files;

/// <summary>Marks volumes whose content is a copy of one on another node. Only those may be replaced without asking.</summary>
internal static class CopyMark
{
    public const string Attribute = "user.skep.copy";

    public static bool Has(string volume) => Disk.AttributeOf(volume, Attribute) is not null;

    /// <param name="root">The folder with the volumes.</param>
    public static void Set(string root, bool isCopy)
    {
        foreach (var volume in Disk.Names(root).Select(name => $"{root}/{name}").Where(volume => Has(volume) != isCopy))
        {
            if (isCopy)
                Disk.SetAttribute(volume, Attribute, [1]);
            else
                Disk.RemoveAttribute(volume, Attribute);
        }
    }
}
