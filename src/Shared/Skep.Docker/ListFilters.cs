using System.Text.Json;

namespace Skep.Docker;

/// <summary>Makes the parameter of the API's lists that chooses among their objects.</summary>
public static class ListFilters
{
    /// <param name="filters">Of several values with one name, one must match.</param>
    public static string Of(IEnumerable<(string Name, string Value)> filters) =>
        "filters=" + Uri.EscapeDataString(JsonSerializer.Serialize(filters.GroupBy(filter => filter.Name, filter => filter.Value).ToDictionary(filter => filter.Key, filter => filter.ToList()), GoJson.TypeOf<Dictionary<string, List<string>>>()));
}
