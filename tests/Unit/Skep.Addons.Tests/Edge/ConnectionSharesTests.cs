using Skep.Edge.Requests;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class ConnectionSharesTests
{
    [Theory]
    [InlineData(500, 500, true)]
    [InlineData(501, 500, false)]
    [InlineData(501, 50, true)]
    [InlineData(1000, 51, false)]
    public void One_client_leaves_half_of_all_connections_to_others(int all, int own, bool mayHave) => Assert.Equal(mayHave, new ConnectionShares(1000).MayHave(all, own));
}
