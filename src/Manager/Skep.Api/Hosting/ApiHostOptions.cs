using Skep.Api.Engine;

namespace Skep.Api.Hosting;

/// <summary>The options of an <see cref="ApiHost"/>.</summary>
public sealed class ApiHostOptions
{
    /// <summary>The addresses to listen on; at least one.</summary>
    public required IReadOnlyList<ListenAddress> Listen { get; init; }

    /// <summary>The TLS settings of the TCP addresses; null for no TLS.</summary>
    public ServerTls? Tls { get; init; }

    public required EngineAddress Engine { get; init; }

    /// <summary>The endpoints that skepd claims besides /_ping, /version and /info.</summary>
    public ApiRoutes Routes { get; init; } = new();

    /// <summary>The source of the swarm's part of /_ping and /info.</summary>
    public ISwarmInfo Swarm { get; init; } = new InactiveSwarm();

    /// <summary>Null where teams cannot enter their containers.</summary>
    public ITeamContainers? Containers { get; init; }

    /// <summary>How long a stop waits for open calls, streams included, before it aborts them.</summary>
    public TimeSpan DrainTime { get; init; } = TimeSpan.FromSeconds(3);

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
