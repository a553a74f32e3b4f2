using Skep.Docker;

namespace Skep.Client;

/// <summary>A lease on which a connection's writes depend. See <see cref="DockerApi.Hold"/>.</summary>
public interface IHeldLease
{
    LeaseToken Token { get; }

    /// <summary>Renews it if that is due.</summary>
    /// <exception cref="LeaseLostException">Somebody else has taken it.</exception>
    Task KeepAsync(CancellationToken cancellation);
}

/// <summary>The holder has not renewed its lease in time, and somebody else has taken it. It must write no more.</summary>
public sealed class LeaseLostException(string message) : CommandException(message);
