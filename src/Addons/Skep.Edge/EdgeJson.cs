using System.Text.Json.Serialization;
using Skep.Edge.Certificates;
using Skep.Edge.Probes;

namespace Skep.Edge;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(EdgeNews))]
[JsonSerializable(typeof(TaskPlaces))]
[JsonSerializable(typeof(EdgeReport))]
[JsonSerializable(typeof(List<AnswerCounts>))]
[JsonSerializable(typeof(AcmeDirectory))]
[JsonSerializable(typeof(AcmeRenewalInfo))]
[JsonSerializable(typeof(AcmeAccount))]
[JsonSerializable(typeof(AcmeNewOrder))]
[JsonSerializable(typeof(AcmeOrder))]
[JsonSerializable(typeof(AcmeAuthorization))]
[JsonSerializable(typeof(AcmeFinalize))]
[JsonSerializable(typeof(AcmeEmpty))]
[JsonSerializable(typeof(AcmeProblem))]
[JsonSerializable(typeof(string))]
internal sealed partial class EdgeJson : JsonSerializerContext;
