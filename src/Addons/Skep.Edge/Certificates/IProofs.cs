namespace Skep.Edge.Certificates;

/// <summary>Shows an authority that names are ours.</summary>
internal interface IProofs
{
    /// <summary>Ends when the authority can see it.</summary>
    Task ShowAsync(Proof proof, CancellationToken cancellation);

    Task HideAsync(Proof proof, CancellationToken cancellation);
}

/// <param name="Text">What the authority looks for.</param>
internal sealed record Proof(string Host, string Token, string Text);
