using System.Text;
using System.Text.Json;
using Skep.Docker.Json;

namespace Skep.Hosts;

/// <summary>Asks a skepd to take the place of the stock manager beside it, or to give it back.</summary>
/// <param name="path">/skep/adopt or /skep/return.</param>
/// <param name="askUnlockKey">Is called once if the swarm is locked.</param>
public sealed class ExchangedManager(DockerApi api, string path, Func<string> askUnlockKey)
{
    private string _unlockKey = "";

    /// <summary>Returns what would be done, and changes nothing.</summary>
    public async Task<Types.ExchangeReport> LookAsync(CancellationToken cancellation)
    {
        var plan = await AskAsync(isTrial: true, cancellation);
        if (!plan.NeedsUnlockKey)
            return plan;
        _unlockKey = askUnlockKey();
        return await AskAsync(isTrial: true, cancellation);
    }

    public Task<Types.ExchangeReport> ExchangeAsync(CancellationToken cancellation) => AskAsync(isTrial: false, cancellation);

    private async Task<Types.ExchangeReport> AskAsync(bool isTrial, CancellationToken cancellation)
    {
        // A large cluster may take longer than other requests, so this one has no time limit.
        using var body = new StringContent(JsonSerializer.Serialize(new() { Key = _unlockKey }, GoJson.TypeOf<Types.UnlockKey>()), Encoding.UTF8, "application/json");
        return JsonSerializer.Deserialize(await api.UploadAsync($"{path}?trial={(isTrial ? 1 : 0)}", body, cancellation), GoJson.TypeOf<Types.ExchangeReport>())!;
    }
}
