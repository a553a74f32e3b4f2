using Skep.EndToEnd.Lab;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

// Three collections keep two cores busy, and more only cause timeouts.
// The classes of each shared cluster are one, and each other class is its own.
[assembly: Parallelization(Mode = ParallelMode.Collections, MaxThreads = 3)]
[assembly: TestCollectionOrderer(typeof(Skep.EndToEnd.SharedClusterFirst))]
[assembly: AssemblyFixture(typeof(Cluster))]

namespace Skep.EndToEnd;

/// <summary>A test on the shared cluster: skipped with the reason where no engine can run; leaves no service behind.</summary>
[Collection(SharedClusterFirst.Name)]
public abstract class ClusterTest(Cluster cluster) : IAsyncLifetime
{
    /// <summary>See <see cref="Lab.Cluster.Create"/>.</summary>
    protected const string Create = Lab.Cluster.Create;

    protected Cluster Cluster { get; } = cluster;

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(Cluster.Unavailable is not null, Cluster.Unavailable ?? "");
        await Cluster.NeedAsync();
        if (Cluster.Failure is not null) Assert.Fail(Cluster.Failure);
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        // Of two ways to dispose, the runner takes only this one.
        (this as IDisposable)?.Dispose();
        if (Cluster.Unavailable is not null || Cluster.Failure is not null) return;
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            await Cluster.MakeAnew();
            return;
        }
        try
        {
            await Cluster.Clear();
        }
        catch (XunitException)
        {
            // What this test has left must not fail the later ones too.
            await Cluster.MakeAnew();
            throw;
        }
    }

    /// <summary>For what only skepd promises.</summary>
    protected void OnlySkepd(string why) => Assert.SkipWhen(Cluster.Peer is not SkepdPeer, $"peer dockerd: {why}");
}

/// <summary>The longest collections begin at once, and the others run beside them.</summary>
public sealed class SharedClusterFirst : ITestCollectionOrderer
{
    public const string Name = "the shared cluster";

    /// <summary>The classes that take minutes, the longest first. Begun last, one of them would run alone at the end.</summary>
    private static readonly string[] s_longClasses =
    [
        nameof(ShortLifecycleTests), nameof(HostsTests), nameof(Compose.ProjectFolderTests), nameof(PackagesTests),
        nameof(ManagersTests), nameof(GuideTests),
    ];

    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection => [.. testCollections.OrderBy(collection => RankOf(collection.TestCollectionDisplayName))];

    private static int RankOf(string collection) =>
        collection is Name or SecondClusterTest.Collection or ThirdClusterTest.Collection ? 0
        : 1 + s_longClasses.TakeWhile(name => !collection.Contains($".{name}", StringComparison.Ordinal)).Count();
}
