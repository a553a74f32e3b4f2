using System.Security.Cryptography;

namespace Skep.Docker;

/// <summary>The labels of a lease's config.</summary>
public static class LeaseLabels
{
    /// <summary>The command and its user, for messages.</summary>
    public const string Holder = $"{Prefix}holder";

    /// <summary>Random for each holder, and empty once the lease is released.</summary>
    public const string Token = $"{Prefix}token";

    public const string Renewals = $"{Prefix}renewals";

    /// <summary>
    /// "true" if the leader may clean up after the holder, and "false" if the holder does that for the leader. Commands
    /// before 0.5.0 set neither, and their writes carry no token.
    /// </summary>
    public const string Recover = $"{Prefix}recover";

    /// <summary>The <see cref="DigestOf">digest</see> of the release that the holder is deploying.</summary>
    public const string Release = $"{Prefix}release";

    /// <summary>The holder's role and credential. A manager writes and signs it.</summary>
    public const string Stamp = $"{Prefix}stamp";

    private const string Prefix = $"{RecordLabels.Prefix}{RecordLabels.Lease}.";

    /// <summary>Whoever may deploy a project can replace its releases, so a number would not say who wrote one.</summary>
    public static string DigestOf(ReadOnlySpan<byte> releaseData) => Convert.ToHexStringLower(SHA256.HashData(releaseData));
}
