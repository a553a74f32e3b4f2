using System.Text.RegularExpressions;
using Skep.Client;
using Skep.Machines;

namespace Skep.Operations.Provisioning;

/// <param name="Region">Null for each name's prefix, or else the template's.</param>
/// <param name="Image">Null for the template's.</param>
public sealed record CreationRequest(IReadOnlyList<string> Names, string Size, string? Region, string? Image);

/// <summary>Orders the machines that a fleet does not have yet.</summary>
public static partial class MachineCreation
{
    /// <returns>The names that were ordered, or in a dry run would be.</returns>
    public static async Task<IReadOnlyList<string>> RunAsync(Fleet fleet, CreationRequest request, CancellationToken cancellation)
    {
        var context = fleet.Context;
        var present = (await fleet.OwnAsync(cancellation)).Select(machine => machine.Name).ToHashSet();
        var missing = Fleet.Names(request.Names).Where(name => !present.Contains(name)).ToList();
        if (missing.Count > 0)
        {
            var price = await fleet.Driver.PriceAsync(request.Size, cancellation);
            context.Errors.WriteLine($"This creates {Amounts.Say((missing.Count, "machine"))} of size {request.Size}"
                + $"{(price is null ? "" : $", {price} per hour each")}: {Amounts.Shorten(missing)}");
            if (!context.Proceed(fleet.IsDryRun))
                return missing;
            await OrderAsync(fleet, request, missing, cancellation);
        }
        var total = present.Count + missing.Count;
        context.Report($"{missing.Count} ordered, {total} in total. To wait for them: skep status --wait active={total}");
        return missing;
    }

    private static async Task OrderAsync(Fleet fleet, CreationRequest request, List<string> names, CancellationToken cancellation)
    {
        string? RegionOf(string name) =>
            request.Region ?? (Region().Match(name) is { Success: true } prefix ? prefix.Groups[1].Value : null);
        var refused = new List<KeyValuePair<string, string>>();
        foreach (var region in names.GroupBy(RegionOf))
        {
            var order = new MachineOrder([.. region],
                fleet.Spec().MachineTag!)
            { Size = request.Size, Region = region.Key, Image = request.Image };
            refused.AddRange(await fleet.Driver.CreateAsync(order, cancellation));
        }
        foreach (var (name, reason) in refused)
            fleet.Context.Errors.WriteLine($"{name}: {reason}");
        if (refused.Count > 0)
            throw new CommandException(
                $"{refused.Count} of {names.Count} machines were not created; see the errors above. To retry, run the same command");
    }

    /// <summary>Regions are called nyc3, sgp1 and so on. Another first word is only a part of the name.</summary>
    [GeneratedRegex("^([a-z]{3}[0-9])-")]
    private static partial Regex Region();
}
