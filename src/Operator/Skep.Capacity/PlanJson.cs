using System.Text.Json;
using System.Text.Json.Serialization;

namespace Skep.Capacity;

/// <summary>JSON of the planner's types: measured-costs.json as it is read, and the parts of <see cref="CapacityJson"/>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DictionaryKeyPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    Converters = [typeof(CamelCaseWord<CostBasis>), typeof(CamelCaseWord<CheckedQuantity>), typeof(CamelCaseWord<FailureKind>)])]
[JsonSerializable(typeof(MeasuredCosts))]
[JsonSerializable(typeof(Demand))]
[JsonSerializable(typeof(MachineSize))]
[JsonSerializable(typeof(ManagerLoad))]
[JsonSerializable(typeof(DiskLoad))]
[JsonSerializable(typeof(FailureKind))]
[JsonSerializable(typeof(IReadOnlyDictionary<FailureKind, Survival>))]
internal sealed partial class PlanJson : JsonSerializerContext;

internal sealed class CamelCaseWord<T>() : JsonStringEnumConverter<T>(JsonNamingPolicy.CamelCase, allowIntegerValues: false)
    where T : struct, Enum;
