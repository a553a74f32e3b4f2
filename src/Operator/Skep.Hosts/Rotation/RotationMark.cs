using System.Security.Cryptography;
using System.Text;

namespace Skep.Hosts.Rotation;

/// <summary>
/// The keys that a rotation replaces. Each host stores its mark until the rotation is complete, so the next run knows which
/// keys are new already. It has no secret.
/// </summary>
/// <param name="NodeId">A host that has left and joined again may still have the mark of its former node.</param>
/// <param name="Authority">The <see cref="FingerprintOf">fingerprint</see> of the API's former CA; null if that stays.</param>
/// <param name="MeshKey">The host's former public WireGuard key; null if that stays.</param>
public sealed record RotationMark(string NodeId, DateTimeOffset Began, string? Authority, string? MeshKey)
{
    private const string None = "-";

    public static string FingerprintOf(string authority) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(authority)));

    /// <returns>Null for anything but the result of <see cref="ToString"/>.</returns>
    public static RotationMark? Parse(string? text) =>
        text?.Split(' ') is [var node, var began, var authority, var key]
        && uint.TryParse(began, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            ? new(node, DateTimeOffset.FromUnixTimeSeconds(seconds), authority == None ? null : authority, key == None ? null : key)
            : null;

    public override string ToString() =>
        FormattableString.Invariant($"{NodeId} {Began.ToUnixTimeSeconds()} {Authority ?? None} {MeshKey ?? None}");
}
