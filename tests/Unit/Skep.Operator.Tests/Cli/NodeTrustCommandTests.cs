using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Skep.Client;
using Skep.Docker.Access;
using Skep.Operations;
using Skep.Operations.Clusters;
using Skep.Operations.Data;
using Skep.Operations.Recovery;
using Skep.Volumes.Moving;
using Xunit;

namespace Skep.UnitTests.Cli;

/// <summary>What commands say of revoked tokens, and of nodes that are not trusted.</summary>
public sealed class NodeTrustCommandTests : IDisposable
{
    private readonly StringWriter _errors = new();
    private readonly Manager _manager = new();
    private readonly DockerApi _api;

    public NodeTrustCommandTests() => _api = DockerApi.Connect(_manager, "manager");

    private OperationContext Context => new() { Errors = _errors };

    public void Dispose()
    {
        _api.Dispose();
        _manager.Dispose();
        _errors.Dispose();
    }

    [Theory]
    [InlineData("valid", "new", false, false)]
    [InlineData("revoked", "new", true, false)]
    [InlineData("valid", "m2", false, true)]
    [InlineData("revoked", "lost", true, true)]
    public async Task An_approval_warns_of_a_revoked_token_and_of_a_hostname_in_use(
        string state, string hostname, bool namesToken, bool namesNode)
    {
        (_manager.TokenState, _manager.Claimed) = (state, hostname);

        Assert.Single(await new TokenOperations(Context, _api).ApproveAsync([], "bob", default));

        Assert.Equal(namesToken, $"{_errors}".Contains("the token bob, which is revoked", StringComparison.Ordinal));
        Assert.Equal(namesNode, $"{_errors}".Contains("the hostname of the trusted node", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_revoked_tokens_namesake_of_a_running_node_is_approved_only_by_name()
    {
        (_manager.TokenState, _manager.Claimed) = ("revoked", "M2");
        var tokens = new TokenOperations(Context, _api);

        var refusal = await Assert.ThrowsAsync<CommandException>(() => tokens.ApproveAsync([], "bob", default));
        Assert.EndsWith("skep node approve n3", refusal.Message, StringComparison.Ordinal);
        Assert.False(_manager.IsApproved);

        await tokens.ApproveAsync(["n3"], token: null, default);
        Assert.True(_manager.IsApproved);
    }

    [Fact]
    public async Task A_node_that_is_not_trusted_is_refused_as_such_for_data()
    {
        Func<Task>[] commands =
        [
            () => MovePlan.ReadAsync(_api, "shop_data", "bob-n3", isSaved: false, default),
            () => NodePlan.ReadAsync(_api, "m2", "bob-n3", isSaved: false, default),
            () => NodePlan.ReadAsync(_api, "bob-n3", to: null, isSaved: false, default),
            () => StorageChoice.NodeAsync(_api, "node:bob-n3", default),
        ];
        foreach (var command in commands)
            Assert.StartsWith("bob-n3 is untrusted or awaits approval", (await Assert.ThrowsAsync<CommandException>(command)).Message);
    }

    [Theory]
    [InlineData("valid", true)]
    [InlineData("expired", false)]
    public async Task A_recovery_lists_the_tokens_that_are_valid_again(string state, bool isListed)
    {
        _manager.TokenState = state;

        (await RestoredCredentials.ReadAsync(_api, default)).Report(Context);

        Assert.Equal(isListed, $"{_errors}".Contains("bob. To revoke one: skep node token revoke NAME", StringComparison.Ordinal));
        Assert.Contains("docker swarm join-token --rotate", $"{_errors}");
    }

    [Fact]
    public void A_restore_lists_the_tokens_and_users_of_the_backup()
    {
        var now = DateTimeOffset.UtcNow;
        using var key = ECDsa.Create();
        string Credential(int days)
        {
            using var certificate = new CertificateRequest("CN=user", key, HashAlgorithmName.SHA256)
                .CreateSelfSigned(now.AddDays(-2), now.AddDays(days));
            return UserList.CredentialOf(certificate);
        }
        var cluster = Skep.Security.ClusterFactory.Create(new(), now);
        Skep.State.Mutation Token(string name, bool isRevoked) => new()
        {
            PutToken = new()
            {
                Id = name,
                Spec = new(),
                Revoked = isRevoked,
                RootHash = cluster.RootCa.CaCertHash,
                ExpiresAt = Google.Protobuf.WellKnownTypes.Timestamp.FromDateTimeOffset(now.AddDays(1)),
            },
        };
        var users = new Wire.Annotations
        {
            Name = UserList.ConfigName,
            Labels = { [UserList.LabelOf("carl")] = Credential(1), [UserList.LabelOf("expired")] = Credential(-1) },
        };
        using var saved = new Storage.SavedCluster(new(), Credentials: null);
        saved.Store.Apply(new()
        {
            Format = Skep.State.ClusterState.Format,
            Mutations =
            {
                new Skep.State.Mutation { PutCluster = new() { Cluster = cluster } },
                Token("ann", isRevoked: false),
                Token("bob", isRevoked: true),
                new Skep.State.Mutation { PutConfig = new() { Config = new() { Id = "c1", Spec = new() { Annotations = users } } } },
            },
        });

        RestoredCredentials.Of(saved, now).Report(Context);

        Assert.Contains(": ann. To revoke one: skep node token revoke NAME", $"{_errors}");
        Assert.Contains(": carl. To revoke one: skep access revoke NAME", $"{_errors}");
        Assert.Contains("skep cluster rotate-keys", $"{_errors}");
    }

    /// <summary>Has the trusted nodes m2 and lost, and one of the token bob that awaits approval.</summary>
    private sealed class Manager : HttpMessageHandler
    {
        public string TokenState { get; set; } = "valid";

        public string Claimed { get; set; } = "new";

        public bool IsApproved { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var waiting = Node("n3", "bob-n3", "ready",
                $$""" "skep.token":"bob","skep.pending":"true","skep.claimed-hostname":"{{Claimed}}" """);
            IsApproved |= request.Method == HttpMethod.Post;
            var json = request.RequestUri!.Segments[^1] switch
            {
                "tokens" => $$"""[{"ID":"bob","State":"{{TokenState}}","NodeIDs":["n3"]}]""",
                "nodes" => $"[{Node("n1", "m2", "ready")},{Node("n2", "lost", "down")},{waiting}]",
                "n3" => IsApproved ? Node("n3", Claimed, "ready") : waiting,
                _ => "[]",
            };
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(json) });
        }

        private static string Node(string id, string hostname, string state, string labels = "") =>
            $$"""{"ID":"{{id}}","Spec":{"Labels":{ {{labels}} } },"""
            + $$""" "Description":{"Hostname":"{{hostname}}"},"Status":{"State":"{{state}}"} }""";
    }
}
