namespace Skep.Storage;

/// <summary>The saved data from which a cluster can be restored.</summary>
/// <param name="Credentials">The credentials of the manager that saved the cluster; null when they are not needed.</param>
public sealed record SavedCluster(StateStore Store, ManagerCredentials? Credentials) : IDisposable
{
    public void Dispose() => Store.Dispose();
}
