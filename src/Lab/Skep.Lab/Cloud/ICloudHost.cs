namespace Skep.Lab.Cloud;

/// <summary>What stands behind the machines of a provider's stub. Calls for one machine come one after the other; those for several come at once.</summary>
public interface ICloudHost
{
    /// <summary>Starts a machine: a new one, or one that was off and has its disk still.</summary>
    /// <returns>The IPv4 address at which it answers. It stays the same for the machine's whole life.</returns>
    Task<string> BootAsync(CloudMachine machine, CancellationToken cancellation);

    /// <summary>Its power is cut, or it has shut down; its disk stays.</summary>
    Task PowerOffAsync(CloudMachine machine, CancellationToken cancellation);

    /// <summary>It is gone with its disk. It may never have booted.</summary>
    Task DestroyAsync(CloudMachine machine, CancellationToken cancellation);
}

/// <param name="Id">Unique; two machines can have the same name.</param>
/// <param name="Size">For instance s-1vcpu-2gb. It can be another one at the next boot.</param>
public sealed record CloudMachine(long Id, string Name, string Region, string Size);
