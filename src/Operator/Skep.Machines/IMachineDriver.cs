namespace Skep.Machines;

/// <summary>
/// A provider of machines. Calls that fail for a moment are repeated by the driver. What it returns may be some seconds old, since providers are slow to agree with themselves.
/// </summary>
public interface IMachineDriver : IDisposable
{
    /// <summary>The user and the port for ssh on new machines.</summary>
    (string User, int? Port) Login { get; }

    /// <summary>The file with the private key for ssh on new machines; null for ssh's own choice.</summary>
    string? Identity { get; }

    /// <summary>
    /// Orders machines. Names that exist under the order's tag already are not made twice, so an order that was cut off can be given again. Returns when the provider has
    /// taken it, which is before the machines have booted.
    /// </summary>
    /// <returns>The names that the provider refused for good, with its reasons.</returns>
    /// <exception cref="CommandException">The provider takes no order at all, for instance because the token is wrong.</exception>
    Task<IReadOnlyDictionary<string, string>> CreateAsync(MachineOrder order, CancellationToken cancellation);

    /// <param name="tag">Only machines that have this tag; null for all.</param>
    Task<IReadOnlyList<Machine>> ListAsync(string? tag, CancellationToken cancellation);

    Task DestroyAsync(Machine machine, CancellationToken cancellation);

    /// <summary>Switches a machine on, or lets it shut down. Returns when that is done.</summary>
    Task PowerAsync(Machine machine, bool on, CancellationToken cancellation);

    /// <summary>Gives a machine that is off another size. Returns when that is done.</summary>
    Task ResizeAsync(Machine machine, string size, CancellationToken cancellation);

    /// <summary>False if <see cref="ResizeAsync"/> is known to fail, so that no machine is stopped for it.</summary>
    bool CanResize => true;

    /// <summary>The price of one machine for an hour, in the provider's words; null if it does not tell.</summary>
    Task<string?> PriceAsync(string size, CancellationToken cancellation);
}
