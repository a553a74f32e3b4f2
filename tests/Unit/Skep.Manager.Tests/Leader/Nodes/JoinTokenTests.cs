using System.Text;
using Google.Protobuf;
using Skep.Docker;
using Skep.Leader;
using Skep.Leader.Trust;
using Skep.Manager;
using Skep.State;
using Skep.UnitTests.Leader.Namespaces;
using Xunit;

namespace Skep.UnitTests.Leader.Nodes;

/// <summary>Join tokens with limits, and what the leader keeps from their nodes.</summary>
public sealed class JoinTokenTests
{
    private readonly LoopHarness _cluster = new(ManagerRules.Create);

    public JoinTokenTests()
    {
        SetRoot("first");
        _cluster.AddNode("own");
    }

    [Fact]
    public void A_retry_costs_no_use_even_under_another_leader()
    {
        var token = Create(new() { MaxUses = 2 });
        Join("a", token);
        Join("b", token);
        _cluster.ChangeLeader();
        Join("b", token);
        Refuses("has no uses left", () => Join("c", token));
        Assert.Equal((2, 3), (_cluster.State.Tokens["ann"].Used, _cluster.State.Nodes.Count));
    }

    [Fact]
    public void A_token_ends_by_time_by_revocation_and_with_its_CA()
    {
        var token = Create(new());
        _cluster.Advance(TimeSpan.FromHours(1));
        Refuses("has expired", () => Join("a", token));

        var second = Create(new());
        Refuses(NodeTokens.Invalid, () => Join("a", token));
        _cluster.Call<Wire.NodeToken>(new Wire.RevokeTokenRequest { Name = "ann" });
        Refuses("was revoked", () => Join("a", second));

        var third = Create(new());
        SetRoot("second");
        Refuses("was revoked", () => Join("a", third));
    }

    [Fact]
    public void Only_the_first_token_raises_the_format_and_the_log_has_only_its_hash()
    {
        Assert.True(_cluster.Batches.Max(batch => batch.Format) < 5);
        var secret = Encoding.ASCII.GetBytes(Wire.JoinToken.Parse(Create(new())).Secret);
        Assert.Equal(5u, _cluster.Batches.Max(batch => batch.Format));
        Assert.DoesNotContain(_cluster.Batches, batch => batch.ToByteArray().AsSpan().IndexOf(secret) >= 0);

        using var stream = new MemoryStream();
        StateSnapshot.Capture(_cluster.State).WriteTo(stream);
        Assert.Equal(_cluster.State.Tokens["ann"], StateSnapshot.Read(new MemoryStream(stream.ToArray())).Tokens["ann"]);
    }

    [Fact]
    public void Old_tokens_are_forgotten_unless_they_have_nodes()
    {
        Join("a", Create(new()));
        Create(new(), "unused");
        _cluster.Advance(TimeSpan.FromHours(26));
        Create(new(), "new");
        Assert.Equal(["ann", "new"], _cluster.State.Tokens.Keys.Order());
        Refuses("already exists", () => Create(new()));
    }

    [Fact]
    public void A_node_begins_in_its_namespace_with_its_labels()
    {
        Refuses("namespace team not found", () => Create(new() { Namespace = "team" }));
        Refuses("reserved", () => Create(new() { Labels = { ["skep.host"] = "root@own" } }));
        _cluster.PutNamespace("team", spec => spec.OwnNodes = true);
        var global = Start(Specs.Global("common"));
        var node = Join("a", Create(new() { Namespace = "team", Labels = { ["rack"] = "b" } }));
        Assert.Equal(("team", "b"), (node.Owner, node.Spec.Annotations.Labels["rack"]));
        Assert.Equal("own", Assert.Single(_cluster.TasksOf(global)).NodeId);
    }

    [Fact]
    public void A_token_does_not_outlive_its_namespace()
    {
        _cluster.PutNamespace("team", spec => spec.OwnNodes = true);
        var token = Create(new() { Namespace = "team" });
        _cluster.Call<Wire.ClusterNamespace>(new Wire.RemoveNamespaceRequest { Name = "team" });
        _cluster.PutNamespace("team", spec => spec.OwnNodes = true);
        Refuses("was revoked", () => Join("a", token));
    }

    [Fact]
    public void A_node_gets_its_hostname_tasks_and_networks_when_it_is_approved()
    {
        var global = Start(Specs.Global("agent"));
        var node = Join("a", Create(new() { NeedsApproval = true }));
        Assert.Equal(("ann-a", 0, "own"), (node.Description.Hostname, node.Attachments.Count, _cluster.NodesOf(global)));
        Refuses("awaits approval", () => Update("a", spec => spec.Availability = Wire.NodeSpec.Types.Availability.Active));

        _cluster.Call<Wire.UpdateNodeResponse>(new Wire.ApproveNodeRequest { NodeId = "a" });
        _cluster.Settle();
        node = _cluster.State.Nodes["a"];
        Assert.Equal(("own", 1, "a own"), (node.Description.Hostname, node.Attachments.Count, _cluster.NodesOf(global)));
    }

    [Theory]
    [InlineData("node.role==worker", "own")]
    [InlineData("node.hostname==own", "own")]
    [InlineData("node.id==a", "")]
    [InlineData("node.labels.skep.untrusted!=yes", "own")]
    [InlineData("node.labels.skep.untrusted == true", "a")]
    [InlineData("node.labels.skep.untrusted!=false", "a own")]
    [InlineData("node.labels.skep.untrusted==true,engine.labels.disk==ssd", "")]
    public void An_untrusted_node_runs_only_what_opts_in(string constraints, string nodes)
    {
        Join("a", Create(new() { Untrusted = true }));
        void Place(Wire.ServiceSpec spec) => spec.Task.Placement = new() { Constraints = { constraints.Split(',') }, MaxReplicas = 1 };
        Assert.Equal(nodes, _cluster.NodesOf(Start(Specs.Replicated("web", 2, Place))));
        Assert.Equal(nodes, _cluster.NodesOf(Start(Specs.Global("agent", Place))));
    }

    [Fact]
    public void A_service_that_opts_out_leaves_the_untrusted_node()
    {
        Join("a", Create(new() { Untrusted = true }));
        var web = Start(Specs.Replicated("web", 1, spec => spec.Task.Placement = new() { Constraints = { NodeTrust.OptIn } }));
        Refuses("named volumes", () => _cluster.UpdateService(web, spec =>
            spec.Task.Container.Mounts.Add(new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = "data", Target = "/data" })));
        Refuses("built-in registry", () => _cluster.SetImage(web, BuiltInRegistry.SystemImage));
        _cluster.UpdateService(web, spec => spec.Task.Placement = null);
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal("own", _cluster.NodesOf(web));
    }

    [Fact]
    public void An_untrusted_node_cannot_become_trusted()
    {
        var token = Create(new() { Untrusted = true });
        Join("a", token);
        Refuses("cannot be changed", () => Update("a", spec => spec.Annotations.Labels.Remove(NodeTrust.UntrustedLabel)));
        Refuses("untrusted", () => Update("a", spec => spec.DesiredRole = Wire.NodeRole.Manager));
        Refuses("not trusted", () => _cluster.Call(new AttachNetwork("a", new() { Target = "ingress" }, "container")));
        Refuses("not found", () => _cluster.Call(new CertificateIssued("forgotten", new(), default) { IsRenewal = true }));
        Assert.Contains("revoke --nodes ann", Assert.Single(Skep.Stock.ManagerContent.ObstaclesOf(_cluster.State)), StringComparison.Ordinal);

        Refuses("did not join", () => _cluster.Call<Wire.NodeToken>(new Wire.RevokeTokenRequest { Name = "ann", NodeIds = { "a", "own" } }));
        _cluster.Call<Wire.NodeToken>(new Wire.RevokeTokenRequest { Name = "ann", NodeIds = { "a" } });
        Refuses("not found", () => Join("a", token));
        Assert.Empty(Skep.Stock.ManagerContent.ObstaclesOf(_cluster.State));
    }

    [Theory]
    [InlineData("node.labels.rack==b", false, "docker service update --constraint-add node.labels.skep.untrusted==true web")]
    [InlineData("node.labels.skep.token==ann", true, "skep node approve ann-a")]
    [InlineData("node.labels.skep.token==bob", false, null)]
    public void Why_names_the_missing_opt_in_or_approval(string constraint, bool waits, string? command)
    {
        Join("a", Create(new() { Untrusted = !waits, NeedsApproval = waits, Labels = { ["rack"] = "b" } }));
        var web = Start(Specs.Replicated("web", 1, spec => spec.Task.Placement = new() { Constraints = { constraint } }));
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(command, _cluster.Picture.Why(web).SelectMany(problem => problem.Remedy.Commands).SingleOrDefault()?.Line);
    }

    [Fact]
    public void The_registry_does_not_grow_for_nodes_that_cannot_run_it()
    {
        var registry = Start(Specs.Replicated(BuiltInRegistry.Service, 1, spec => spec.Task.Placement = new() { MaxReplicas = 1 }));
        Join("a", Create(new() { Untrusted = true }));
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(1UL, _cluster.State.Services[registry].Spec.Replicated.Replicas);
    }

    [Fact]
    public void A_donor_cannot_describe_itself_with_terminal_escapes()
    {
        const string Escape = "\e[2J";
        Join("a", Create(new() { Untrusted = true }));
        _cluster.Arrive("a", description: new()
        {
            Hostname = Escape,
            Engine = new() { Plugins = { new Wire.PluginDescription { Name = Escape }, new Wire.PluginDescription { Name = "local" } } },
            Resources = new() { Generic = { new Wire.GenericResource { NamedResourceSpec = new() { Kind = "gpu", Value = Escape } } } },
        });
        var node = _cluster.State.Nodes["a"];
        Assert.DoesNotContain("\\u001b", node.ToString(), StringComparison.Ordinal);
        Assert.Equal("local", Assert.Single(node.Description.Engine.Plugins).Name);
    }

    [Fact]
    public void A_lost_donor_is_counted_but_is_no_problem()
    {
        var token = Create(new() { Untrusted = true });
        Join("a", token);
        Join("b", token);
        Start(Specs.Replicated("work", 2, spec => spec.Task.Placement = new() { Constraints = { NodeTrust.OptIn } }));
        var before = _cluster.Picture.Overview.ProblemsTotal;
        _cluster.LoseNode("a");
        _cluster.Advance(TimeSpan.FromMinutes(1));
        var overview = _cluster.Picture.Overview;
        Assert.Equal((before, 0), (overview.ProblemsTotal, overview.Nodes.Down));
        Assert.Equal(0, _cluster.Picture.NodesOf(new(Faults: true)).Total);
        Assert.Equal(new("ann", IsUntrusted: true, Nodes: 2, Ready: 1, Pending: 0, RunningTasks: 2), Assert.Single(overview.Tokens));
    }

    [Theory]
    [InlineData("m1.example.com", "m1.example.com:2377")]
    [InlineData("192.0.2.1:443", "192.0.2.1:443")]
    [InlineData("2001:db8::1", "[2001:db8::1]:2377")]
    public void A_manager_has_a_public_address(string label, string address)
    {
        Update("own", spec => spec.Annotations = new() { Labels = { [NodeTrust.PublicAddressLabel] = label } });
        Assert.Equal(address, TrustedNodes.PublicAddressOf(_cluster.State, new() { NodeId = "own", Addr = "10.0.0.1:2377" }));
        Refuses("HOST:PORT", () => Update("own", spec => spec.Annotations.Labels[NodeTrust.PublicAddressLabel] = $"tcp://{label}"));
    }

    private static void Refuses(string text, Action action) =>
        Assert.Contains(text, Assert.Throws<ControlException>(action).Message, StringComparison.Ordinal);

    private void SetRoot(string hash)
    {
        _cluster.Emit(new() { PutCluster = new() { Cluster = new(_cluster.State.Cluster) { RootCa = new() { CaCertHash = hash } } } });
        _cluster.Settle();
    }

    private string Create(Wire.NodeTokenSpec spec, string name = "ann") => _cluster.Call<Wire.CreateTokenResponse>(
        new Wire.CreateTokenRequest { Name = name, Spec = new(spec) { Lifetime = Specs.Seconds(3600) } }).Secret;

    /// <summary>The node claims to be the trusted one.</summary>
    private Wire.Node Join(string id, string token)
    {
        _cluster.Call(new CertificateIssued(id, new(), default) { TokenHash = NodeTokens.HashOf(token) });
        _cluster.Arrive(id, description: new() { Hostname = "own", Engine = new() { Labels = { ["disk"] = "ssd" } } });
        _cluster.Settle();
        return _cluster.State.Nodes[id];
    }

    private void Update(string id, Action<Wire.NodeSpec> change)
    {
        var node = _cluster.State.Nodes[id].Clone();
        change(node.Spec);
        _cluster.Call<Wire.UpdateNodeResponse>(new Wire.UpdateNodeRequest { NodeId = id, NodeVersion = node.Meta.Version, Spec = node.Spec });
    }

    private string Start(Wire.ServiceSpec spec)
    {
        var id = _cluster.CreateService(spec);
        _cluster.Settle();
        return id;
    }
}
