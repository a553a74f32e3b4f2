using System.Text.Json;
using Skep.Images;

namespace Skep.UnitTests.Api.Swarm;

/// <summary>Answers every request with a list of two images.</summary>
internal sealed class StandInRegistry : HttpMessageHandler
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        ImageRecord[] images = [new("shop/web", "1", "sha256:1", 1, default, false), new("bank/web", "1", "sha256:2", 1, default, false)];
        return Task.FromResult(new HttpResponseMessage { Content = new StringContent(JsonSerializer.Serialize(images, StoreJson.Default.IReadOnlyListImageRecord)) });
    }
}
