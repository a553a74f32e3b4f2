using Xunit;

namespace Skep.EndToEnd;

/// <summary>A test on a third shared cluster, which keeps the second one from being the last to end.</summary>
[Collection(Collection)]
public abstract class ThirdClusterTest(SecondCluster own) : ClusterTest(own.Cluster)
{
    public const string Collection = "the third shared cluster";
}

/// <summary>Each collection gets its own instance of the fixture.</summary>
[CollectionDefinition(ThirdClusterTest.Collection)]
public sealed class UsesThirdCluster : ICollectionFixture<SecondCluster>;
