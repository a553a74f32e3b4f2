using System.Security.Cryptography;
using System.Text;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Wire;

namespace Skep.Leader.Recovery;

/// <summary>Who has written a lease, as the manager that received the request has authenticated it.</summary>
/// <remarks>
/// It is signed with secrets that only managers and admins know, because a manager of 0.4.0 lets a deployer write any label
/// of its lease. So a rotation of the CA or of the managers' join token voids the stamps of that moment.
/// </remarks>
/// <param name="Credential">Text without spaces, from which the API can tell whether the user still has access.</param>
public sealed record LeaseStamp(Permit Permit, string Credential)
{
    /// <summary>Takes the place of the stamps in a state that was restored from a backup.</summary>
    public const string Restored = "restored";

    /// <returns>Null if the lease has no stamp, or one that no manager has made for it.</returns>
    public static LeaseStamp? Of(ClusterState state, Config lease)
    {
        var annotations = lease.Spec.Annotations;
        if (annotations.Label(LeaseLabels.Stamp)?.Split(' ') is not [var permit, var credential, var signature])
            return null;
        bool IsSignedFor(string id) => CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(signature), Encoding.UTF8.GetBytes(Sign(state, annotations, id, permit, credential)));
        return IsSignedFor(lease.Id) || IsSignedFor("") ? new(Permit.Parse(permit), credential) : null;
    }

    /// <param name="id">That of the lease's config; empty for a new one.</param>
    public string ToLabel(ClusterState state, Annotations lease, string id) =>
        $"{Permit} {Credential} {Sign(state, lease, id, $"{Permit}", Credential)}";

    private static string Sign(ClusterState state, Annotations lease, string id, string permit, string credential)
    {
        var root = state.Cluster?.RootCa;
        byte[] key = [.. root?.CaKey.ToByteArray() ?? [], .. Encoding.UTF8.GetBytes(root?.JoinTokens?.Manager ?? "")];
        string?[] parts =
        [
            LeaseLabels.Stamp, lease.Name, id, permit, credential,
            lease.Label(LeaseLabels.Token), lease.Label(LeaseLabels.Release), lease.Label(LeaseLabels.Recover),
        ];
        var text = string.Concat(parts.Select(part => $"{part?.Length}:{part}"));
        return Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text)));
    }
}
