using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Operations.Provisioning;

namespace Skep.Cli.Machines;

/// <summary>The machines of the chosen cluster by state, which skep status shows before the cluster itself.</summary>
internal static class MachineStatus
{
    private const int MostNames = 56;
    private static readonly TimeSpan UsualPause = TimeSpan.FromSeconds(2);

    /// <param name="wait">Such as active=3; null to look once.</param>
    /// <param name="pause">The time between two looks; null for what suits providers.</param>
    /// <returns>Whether this is all there is to show: somebody waited for machines, or there is no cluster yet.</returns>
    /// <exception cref="CommandException">The state was not reached in time.</exception>
    public static async Task<bool> ShowAsync(Fleet fleet, string? wait, TimeSpan limit, bool json, TextWriter output, CancellationToken cancellation, TimeSpan? pause = null)
    {
        var (state, count) = wait?.Split('=') switch
        {
            null => ("", 0),
            [var name and ("new" or "active" or "off"), var text] when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) => (name, number),
            _ => throw new CommandException(
                $"invalid --wait '{wait}': use STATE=COUNT, such as active=3. The states are new, active and off"),
        };
        var shown = "";
        for (var poller = new Poller(TimeProvider.System) { Interval = pause ?? UsualPause }; ; await poller.NextAsync(cancellation))
        {
            var states = (await fleet.OwnAsync(cancellation)).GroupBy(Fleet.StateOf, machine => machine.Name)
                .OrderBy(group => group.Key, StringComparer.Ordinal).ToList();
            var now = string.Join(' ', states.Select(group => $"{group.Key}={group.Count()}"));
            // Who waits sees each change once.
            if (now != shown && !json)
                TextTable.Write(["STATUS", "MACHINES", "NAMES"], states.Select(group => new[] { group.Key, $"{group.Count()}", Shorten(string.Join(", ", group.Order(StringComparer.Ordinal))) }), output);
            shown = now;
            var reached = states.FirstOrDefault(group => group.Key == state)?.Count() ?? 0;
            if (wait is not null && reached < count && poller.Elapsed < limit)
                continue;
            var hasCluster = fleet.Spec().ClusterId is not null;
            if (json && (wait is not null || !hasCluster))
                output.WriteLine(new JsonObject(states.Select(group => KeyValuePair.Create(group.Key, (JsonNode?)group.Count()))).ToJsonString());
            else if (states.Count == 0 && !hasCluster)
                output.WriteLine("No machines yet. To create some: skep machine create SIZE NAME");
            return wait is null ? !hasCluster
                : reached >= count ? true : throw new CommandException(
                    $"timed out after {limit.TotalSeconds:0} s: {reached} of {count} machines are {state}. See: skep "
                    + "machine ls");
        }
    }

    private static string Shorten(string names) => names.Length <= MostNames ? names : names[..MostNames] + " …";
}
