using Google.Protobuf;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Leader.Permissions;
using Skep.State;
using Skep.Wire;
using Xunit;

namespace Skep.UnitTests.Api.Access;

/// <summary>The limits of namespaces and operators, on a state that is filled directly. The namespace red has the objects.</summary>
public sealed class SharedLimitsTests
{
    private const string Team = "developer@red";
    private const string Operator = "operator";
    private const int MiB = 1 << 20;

    private static readonly ByteString s_small = ByteString.CopyFromUtf8("x");

    /// <summary>With its name and labels, such a file has just under 1 MiB.</summary>
    private static readonly ByteString s_large = ByteString.CopyFrom(new byte[MiB - 100]);

    private readonly ClusterState _state = new();
    private int _count;

    public SharedLimitsTests() => _state.TryRestore(new() { Namespace = new() { Id = "red", Spec = new() } });

    [Theory]
    [InlineData(Team, "networks", 2_000, "namespace red")]
    [InlineData(Team, "configs", 20_000, "namespace red")]
    [InlineData(Team, "secrets", 20_000, "namespace red")]
    [InlineData(Operator, "networks", 20_000, "cluster")]
    [InlineData(Operator, "configs", 100_000, "cluster")]
    [InlineData(Operator, "secrets", 100_000, "cluster")]
    public void The_number_of_objects_is_limited(string permit, string kind, int limit, string subject)
    {
        Add(kind, limit - 1, s_small);
        Assert.Null(RefusalOf(permit, SpecOf(kind, s_small)));

        Add(kind, 1, s_small);
        Assert.Contains($"the {subject} has {limit} {kind}", RefusalOf(permit, SpecOf(kind, s_small)));
        Assert.Null(RefusalOf(permit, SpecOf(kind == "configs" ? "secrets" : "configs", s_small)));
        Assert.Null(RefusalOf("developer@blue", SpecOf(kind, s_small, "blue")));
        Assert.Null(RefusalOf("admin@red", SpecOf(kind, s_small)));
        Assert.DoesNotContain(subject, SharedLimits.Audit(_state, hasRoles: true).Keys);

        Add(kind, 1, s_small);
        Assert.Contains($"{limit + 1} {kind}", SharedLimits.Audit(_state, hasRoles: true)[subject]);
    }

    [Theory]
    [InlineData(Team, "configs", 1024)]
    [InlineData(Team, "secrets", 1024)]
    [InlineData(Operator, "configs", 2048)]
    [InlineData(Operator, "secrets", 2048)]
    public void The_bytes_of_content_and_labels_are_limited(string permit, string kind, int mebibytes)
    {
        Add(kind, mebibytes - 1, s_large);
        Assert.Null(RefusalOf(permit, SpecOf(kind, s_large)));

        Add(kind, 1, s_large);
        var (limit, label) = ($"with {mebibytes} MiB. Remove some", new string('x', MiB));
        Assert.Contains(limit, RefusalOf(permit, SpecOf(kind, s_large)));
        Assert.Contains(limit, RefusalOf(permit, UpdateOf(kind, ByteString.CopyFrom(new byte[MiB]), label: "")));
        Assert.Contains(limit, RefusalOf(permit, UpdateOf(kind, ByteString.Empty, label)));
        Assert.Null(RefusalOf(permit, UpdateOf(kind, s_large, label: "short")));
        Assert.Null(RefusalOf(permit, SpecOf(kind, s_small)));
        Assert.Null(RefusalOf("developer@blue", SpecOf(kind, s_large, "blue")));
    }

    [Theory]
    [InlineData(Team, 20_000, false)]
    [InlineData(Team, 1024, true)]
    [InlineData(Operator, 2048, true)]
    public void Records_can_be_written_up_to_twice_the_limit(string permit, int limit, bool isLarge)
    {
        var data = isLarge ? s_large : s_small;
        var release = (ConfigSpec)SpecOf("configs", data);
        release.Annotations.Labels[RecordLabels.Kind] = RecordLabels.Release;

        Add("configs", (2 * limit) - 1, data);
        Assert.Null(RefusalOf(permit, release));
        Add("configs", 1, data);
        Assert.Contains($"{2 * limit} configs", RefusalOf(permit, release));
    }

    [Theory]
    [InlineData("networks", 2_000, false)]
    [InlineData("configs", 20_000, false)]
    [InlineData("secrets", 1024, true)]
    public void The_limits_of_a_namespace_hold_for_its_deployers_too(string kind, int limit, bool isLarge)
    {
        var data = isLarge ? s_large : s_small;
        Add(kind, limit - 1, data);
        Assert.Null(RefusalOf("deployer:shop@red", SpecOf(kind, data)));

        Add(kind, 1, data);
        Assert.Contains($"the namespace red has {limit} {kind}", RefusalOf("deployer:shop@red", SpecOf(kind, data)));
        Assert.Null(RefusalOf("deployer:shop", SpecOf(kind, data, space: "")));
    }

    private string? RefusalOf(string permit, IMessage write) => SharedLimits.RefusalOf(_state, Permit.Parse(permit), write);

    /// <summary>A network's subnet is outside the pool, so that only the number counts.</summary>
    private IMessage SpecOf(string kind, ByteString data, string space = "red")
    {
        var annotations = new Annotations { Name = FullName.Of($"n{++_count}", space) };
        return kind switch
        {
            "configs" => new ConfigSpec { Annotations = annotations, Data = data },
            "secrets" => new SecretSpec { Annotations = annotations, Data = data },
            _ => new NetworkSpec { Annotations = annotations, Ipam = new() { Configs = { new IPAMConfig { Subnet = "172.16.0.0/24" } } } },
        };
    }

    /// <summary>Updates the first object.</summary>
    private static IMessage UpdateOf(string kind, ByteString data, string label)
    {
        var annotations = new Annotations { Name = "n1@red", Labels = { ["note"] = label } };
        return kind == "configs"
            ? new UpdateConfigRequest { ConfigId = "1", Spec = new() { Annotations = annotations, Data = data } }
            : new UpdateSecretRequest { SecretId = "1", Spec = new() { Annotations = annotations, Data = data } };
    }

    private void Add(string kind, int count, ByteString data)
    {
        for (; count > 0; count--)
        {
            _state.TryRestore(SpecOf(kind, data) switch
            {
                ConfigSpec config => new() { Config = new() { Id = $"{_count}", Spec = config } },
                SecretSpec secret => new() { Secret = new() { Id = $"{_count}", Spec = secret } },
                var network => new SnapshotRecord { Network = new() { Id = $"{_count}", Spec = (NetworkSpec)network } },
            });
        }
    }
}
