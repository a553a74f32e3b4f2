using System.Net;
using Google.Protobuf;
using Skep.UnitTests.Api.Swarm;
using Xunit;

namespace Skep.UnitTests.Fuzz;

/// <summary>The Docker API: a caller's mistake is his, never a 500; and what is refused changes nothing.</summary>
public sealed class ApiFuzzTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    [Fact]
    public Task No_request_is_answered_as_a_fault_of_ours_and_a_refused_one_changes_nothing() => FuzzRun.RoundsAsync("api", async (random, inputs) =>
    {
        await using var host = await SwarmHost.StartAsync(more: Given.Network("overlaynetwork", "overlay"));
        var before = SpecsOf(host);
        for (var i = 0; i < inputs; i++)
        {
            var ids = (List<string>)["web", "data", "net", "overlay", "alpha", "ingress", "a", .. before.Keys.Take(30)];
            using var request = new ApiRequests(random, ids, id => VersionOf(host, id)).Next();
            var sent = request.Content is null ? "" : await request.Content.ReadAsStringAsync();
            // Otherwise a refusal can close the connection while a large body is still being sent.
            request.Headers.ExpectContinue = sent.Length > 50_000;
            var (code, answer) = await host.SendAsync(request).WaitAsync(Limit);
            var after = SpecsOf(host);
            var what = $"input {i}: {request.Method} {request.RequestUri} {(sent.Length > 3_000 ? sent[..3_000] + "…" : sent)}\nanswer {(int)code}: {answer}";
            // Stock's answer to an update of what somebody else has changed meanwhile, which clients know.
            var isOutOfSequence = answer.Contains("update out of sequence", StringComparison.Ordinal);
            if (code >= HttpStatusCode.InternalServerError && code is not (HttpStatusCode.NotImplemented or HttpStatusCode.ServiceUnavailable) && !isOutOfSequence)
                throw new InvalidOperationException(what);
            if (code >= HttpStatusCode.BadRequest && !AreSame(before, after))
                throw new InvalidOperationException($"{what}\nand yet something was changed");
            before = after;
        }
    });

    private static ulong VersionOf(SwarmHost host, string id) => host.Store.Read(state =>
        (id == "cluster" ? state.Cluster!.Meta : state.Services.GetValueOrDefault(id)?.Meta ?? state.Nodes.GetValueOrDefault(id)?.Meta
            ?? state.Secrets.GetValueOrDefault(id)?.Meta ?? state.Configs.GetValueOrDefault(id)?.Meta)?.Version.Index ?? 1);

    /// <summary>What clients decide; what the rules make of it goes on beside it.</summary>
    private static Dictionary<string, IMessage?> SpecsOf(SwarmHost host) => host.Store.Read(state =>
    {
        var specs = new Dictionary<string, IMessage?> { ["cluster"] = state.Cluster!.Spec };
        foreach (var node in state.Nodes.Values) specs[node.Id] = node.Spec;
        foreach (var service in state.Services.Values) specs[service.Id] = service.Spec;
        foreach (var network in state.Networks.Values) specs[network.Id] = network.Spec;
        foreach (var secret in state.Secrets.Values) specs[secret.Id] = secret.Spec;
        foreach (var config in state.Configs.Values) specs[config.Id] = config.Spec;
        return specs;
    });

    private static bool AreSame(Dictionary<string, IMessage?> one, Dictionary<string, IMessage?> other) =>
        one.Count == other.Count && one.All(pair => other.TryGetValue(pair.Key, out var spec) && (ReferenceEquals(spec, pair.Value) || Equals(spec, pair.Value)));
}
