using Google.Protobuf;
using Skep.Dispatch.Sessions;
using Xunit;
using Issuance = Skep.Wire.IssuanceStatus.Types.State;

namespace Skep.UnitTests.Dispatch;

public sealed class SessionMessagesTests
{
    [Fact]
    public void A_second_request_to_renew_differs_from_the_first()
    {
        Assert.NotEqual(Sent(Issuance.Rotate, "first"), Sent(Issuance.Rotate, "second"));
        Assert.Equal(Sent(Issuance.Issued, "first"), Sent(Issuance.Issued, "second"));
    }

    private static Skep.Wire.Node Sent(Issuance state, string csr) => SessionMessages.ForSession(new()
    {
        Spec = new(),
        Certificate = new() { Csr = ByteString.CopyFromUtf8(csr), Status = new() { State = state } },
    });
}
