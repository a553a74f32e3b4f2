namespace Skep.Client;

public static class EmbeddedText
{
    /// <param name="owner">A type of the assembly that has the resource.</param>
    public static string Read(Type owner, string name)
    {
        using var text = new StreamReader(owner.Assembly.GetManifestResourceStream(name)!);
        return text.ReadToEnd();
    }
}
