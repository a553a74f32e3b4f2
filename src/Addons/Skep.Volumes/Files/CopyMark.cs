namespace Skep.Volumes.Files;

/// <summary>Says that a volume's directory holds a copy that no service should use. It is an extended attribute.</summary>
/// <param name="Lineage">See <see cref="Moving.Lineage"/>. Empty if the copy is no earlier state of the current data.</param>
/// <param name="Fingerprint">Of the content when it was marked. The mark holds only while that is unchanged.</param>
internal sealed record CopyMark(string Lineage, string Fingerprint)
{
    public const string Attribute = "user.skep.copy";

    /// <summary>Release 0.2.0 set a mark that says nothing about the content.</summary>
    public static CopyMark Legacy { get; } = new("", "");

    /// <summary>The data is partly old and partly new, or belongs with a volume that is.</summary>
    public static CopyMark Incomplete { get; } = new("incomplete", "");

    public static CopyMark Parse(byte[] value) =>
        Encoding.ASCII.GetString(value).Split(' ') is [var lineage, var fingerprint, _] ? new(lineage, fingerprint) : Legacy;

    /// <param name="now">For scripts, which cannot compute the fingerprint.</param>
    public byte[] ToBytes(DateTimeOffset now) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Lineage} {Fingerprint} @{now.ToUnixTimeSeconds() + 1}"));
}
