using System.Text.Json;
using Skep.Images;

namespace Skep.UnitTests.Api.Swarm;

/// <summary>Answers other requests than <see cref="ScopePath"/> with a list of two images.</summary>
internal sealed class StandInRegistry : HttpMessageHandler
{
    /// <summary>Its answer is the scope that the request had.</summary>
    public const string ScopePath = "/v2/shop/web/manifests/scope";

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri!.AbsolutePath == ScopePath)
        {
            var scope = request.Headers.TryGetValues(Skep.Docker.BuiltInRegistry.ScopeHeader, out var values) ? values.Single() : "";
            return Task.FromResult(new HttpResponseMessage { Content = new StringContent(scope) });
        }
        ImageRecord[] images = [new("shop/web", "1", "sha256:1", 1, default, false), new("bank/web", "1", "sha256:2", 1, default, false)];
        return Task.FromResult(new HttpResponseMessage { Content = new StringContent(JsonSerializer.Serialize(images, StoreJson.Default.IReadOnlyListImageRecord)) });
    }
}
