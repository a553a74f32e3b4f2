namespace Skep.Images.Builds;

/// <summary>
/// The tag of a built image: COMMIT-srcHASH-ID, of which the first two may be missing. Release 0.2.0 wrote no hash, and
/// finds an image by the last part.
/// </summary>
public static class BuiltTag
{
    private const string HashPrefix = "src";
    private const int IdLength = 12;

    /// <param name="hash">That of <see cref="BuildInputs"/>.</param>
    /// <param name="id">The engine's ID of the image.</param>
    public static string Of(string? commit, string? hash, string id) =>
        string.Join('-', new[] { commit, hash is null ? null : HashPrefix + hash, Short(id) }.OfType<string>());

    public static bool HasHash(string tag, string hash) => tag?.Split('-') is [.., var part, _] && part == HashPrefix + hash;

    public static bool HasId(string tag, string id) => tag?.Split('-')[^1] == Short(id);

    private static string Short(string id) => id?.Split(':')[^1][..IdLength] ?? "";
}
