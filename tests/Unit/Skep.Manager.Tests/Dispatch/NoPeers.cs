using Skep.Dispatch;

namespace Skep.UnitTests.Dispatch;

/// <summary>For a manager that is alone in its cluster.</summary>
internal sealed class NoPeers : IManagerPeers
{
    public IReadOnlyList<ManagerPeer> Others => [];
}
