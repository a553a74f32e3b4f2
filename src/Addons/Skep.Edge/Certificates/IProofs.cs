namespace Skep.Edge.Certificates;

/// <summary>Shows an authority that names are ours.</summary>
internal interface IProofs
{
    Task ShowAsync(Proof proof, CancellationToken cancellation);

    /// <summary>Ends when the authority can see all that were shown.</summary>
    Task PropagateAsync(CancellationToken cancellation) => Task.CompletedTask;

    Task HideAsync(Proof proof, CancellationToken cancellation);
}

/// <param name="Text">What the authority looks for.</param>
internal sealed record Proof(string Host, string Token, string Text);
