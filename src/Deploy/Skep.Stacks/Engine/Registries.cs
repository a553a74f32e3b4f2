using Skep.Planning;
using Skep.View;

namespace Skep.Stacks.Engine;

/// <summary>Looks up the digests of tags, and the credentials with which nodes pull them.</summary>
internal sealed class Registries(DeployContext context)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, ResolvedImage> _images = [];
    private readonly HashSet<string> _failedHelpers = [];

    /// <summary>Each tag is looked up once, so that what is deployed is what the plan showed.</summary>
    public async Task<IReadOnlyDictionary<string, ResolvedImage>> ResolveAsync(
        IReadOnlyList<string> tags, CancellationToken cancellation)
    {
        var lookups = new Dictionary<string, Task<ResolvedImage>>();
        using var timeout = new CancellationTokenSource(Timeout, context.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        foreach (var tag in tags.Except(_images.Keys))
            lookups[tag] = LookUpAsync(tag, await CredentialsAsync(tag, cancellation), either.Token);
        foreach (var (tag, lookup) in lookups)
        {
            while (!lookup.IsCompleted && await Task.WhenAny(lookup, Task.Delay(Tick, context.Clock, CancellationToken.None)) != lookup)
                context.Progress.Waiting($"looking up {tag} in its registry");
            _images[tag] = await lookup;
        }
        cancellation.ThrowIfCancellationRequested();
        return tags.ToDictionary(tag => tag, tag => _images[tag]);
    }

    /// <returns>Null if there are none. A service then keeps those that it has.</returns>
    public async Task<RegistryCredentials?> CredentialsAsync(string image, CancellationToken cancellation)
    {
        var registry = ImageName.RegistryOf(image);
        try
        {
            return _failedHelpers.Contains(registry) ? null : await context.FindCredentials(registry, cancellation);
        }
        catch (CommandException e)
        {
            _failedHelpers.Add(registry);
            context.Progress.Report($"warning: continuing without credentials for {registry}: {e.Message}");
            return null;
        }
    }

    private async Task<ResolvedImage> LookUpAsync(string tag, RegistryCredentials? credentials, CancellationToken cancellation)
    {
        try
        {
            return new(await context.Api.ResolveImageAsync(tag, credentials, cancellation));
        }
        catch (CommandException e)
        {
            // Go's errors name every layer. The last one is the cause.
            return new(Digest: null, e.Message.ReplaceLineEndings(" ").Split(": ")[^1].Trim());
        }
        catch (OperationCanceledException)
        {
            return new(Digest: null, $"no answer within {Timeout.TotalSeconds:0} s");
        }
    }
}
