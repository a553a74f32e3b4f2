using System.Text.Json;

namespace Skep.Capacity;

/// <summary>
/// All figures that predictions use. They come from measured-costs.json, which gives the unit of each constant and the command that measures it. After a
/// new measurement, only that file needs to change.
/// </summary>
internal sealed record MeasuredCosts
{
    public required Measurement Measurement { get; init; }

    public required CostTable Costs { get; init; }

    /// <summary>The checks; at least one.</summary>
    public required IReadOnlyList<CostCheck> Checks { get; init; }

    /// <summary>Reads the file that is built into this program.</summary>
    public static MeasuredCosts Load()
    {
        using var file = typeof(MeasuredCosts).Assembly.GetManifestResourceStream("measured-costs.json")!;
        return Read(file);
    }

    /// <exception cref="CommandException">A constant is missing, unknown or negative.</exception>
    public static MeasuredCosts Read(Stream json)
    {
        try
        {
            var costs = JsonSerializer.Deserialize(json, PlanJson.Default.MeasuredCosts)!;
            costs.Costs.Validate();
            return costs;
        }
        catch (JsonException e)
        {
            throw new CommandException($"measured-costs.json: {e.Message}");
        }
    }
}

/// <summary>When and where the constants were measured, and the largest sizes that were run.</summary>
internal sealed record Measurement(string Date, string Machine, string Conditions, string Source, int MaxNodes, int MaxTasks);
