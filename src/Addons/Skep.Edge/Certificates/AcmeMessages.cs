namespace Skep.Edge.Certificates;

/// <summary>An authority gives no certificate. People read the message.</summary>
internal sealed class AcmeException(string message) : Exception(message)
{
    /// <summary>The authority's word for what is wrong; null if it has none.</summary>
    public string? Kind { get; init; }

    /// <summary>Whether it was asked too often.</summary>
    public bool IsTooOften { get; init; }

    /// <summary>Whether the authority was not even asked.</summary>
    public bool IsFromHere { get; init; }

    /// <summary>Whether the same request may succeed soon.</summary>
    public bool IsTransient { get; init; }

    /// <summary>When it wants to be asked again; null if it does not say it.</summary>
    public TimeSpan? Later { get; init; }
}

internal sealed record AcmeDirectory(Uri NewNonce, Uri NewAccount, Uri NewOrder, Uri? RenewalInfo, AcmeMeta? Meta);

internal sealed record AcmeMeta(bool ExternalAccountRequired);

internal sealed record AcmeRenewalInfo(AcmeWindow? SuggestedWindow);

internal sealed record AcmeWindow(DateTimeOffset Start, DateTimeOffset End);

internal sealed record AcmeSignature(string Protected, string Payload, string Signature);

internal sealed record AcmeAccount(bool TermsOfServiceAgreed, IReadOnlyList<string>? Contact, AcmeSignature? ExternalAccountBinding = null);

internal sealed record AcmeIdentifier(string Type, string Value);

internal sealed record AcmeNewOrder(IReadOnlyList<AcmeIdentifier> Identifiers, string? Replaces = null);

internal sealed record AcmeOrder(string Status, IReadOnlyList<Uri> Authorizations, Uri Finalize, Uri? Certificate, AcmeProblem? Error);

internal sealed record AcmeAuthorization(AcmeIdentifier Identifier, string Status, IReadOnlyList<AcmeChallenge> Challenges);

internal sealed record AcmeChallenge(string Type, Uri Url, string Token, AcmeProblem? Error);

internal sealed record AcmeFinalize(string Csr);

internal sealed record AcmeEmpty;

internal sealed record AcmeProblem(string? Type, string? Detail);
