using System.Diagnostics;

namespace Skep.Lab.Experiments;

/// <summary>Gives the cluster an ingress network with room for tens of thousands of tasks, and many overlay networks, each with a service of two replicas.</summary>
internal sealed class ManyNetworks(int count, LabManagers managers, Narrator narrator)
{
    /// <summary>At the end of the default address pool, from which the other networks get their subnets.</summary>
    private const string IngressSubnet = "10.255.0.0/16";

    private const int Replicas = 2;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    /// <summary>How long it took to create all networks, one after the other, in seconds.</summary>
    public double? MadeSeconds { get; private set; }

    /// <summary>The time from the first service on them until the tasks of all ran, in seconds.</summary>
    public double? RunningSeconds { get; private set; }

    public async Task RunAsync(CancellationToken cancellation)
    {
        await managers.Api.ReplaceIngressAsync(IngressSubnet, cancellation);
        var clock = Stopwatch.StartNew();
        for (var i = 1; i <= count; i++)
            await managers.Api.CreateNetworkAsync(SwarmApi.Numbered("net", i), cancellation);
        MadeSeconds = clock.Elapsed.TotalSeconds;
        narrator.Say("networks made", string.Create(CultureInfo.InvariantCulture, $"{count:#,##0} in {MadeSeconds:0.0} s"));

        clock.Restart();
        for (var i = 1; i <= count; i++)
            await managers.Api.CreateServiceAsync(SwarmApi.Numbered("on-net", i), Replicas, cancellation, network: SwarmApi.Numbered("net", i));
        while ((await managers.Api.RunningAsync(cancellation)).Values.Sum() < count * Replicas)
            await Task.Delay(Poll, cancellation);
        RunningSeconds = clock.Elapsed.TotalSeconds;
        narrator.Say("services on them run", string.Create(CultureInfo.InvariantCulture, $"{count * Replicas:#,##0} tasks after {RunningSeconds:0.0} s"));
    }
}
