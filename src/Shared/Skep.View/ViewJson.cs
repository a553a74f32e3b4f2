using System.Text.Json.Serialization;
using Skep.View.Health;

namespace Skep.View;

/// <summary>The JSON of all that is shown. Names are those of the records, as everywhere in the Docker API.</summary>
[JsonSerializable(typeof(Overview))]
[JsonSerializable(typeof(RowPage<NodeRow>))]
[JsonSerializable(typeof(RowPage<ServiceRow>))]
[JsonSerializable(typeof(RowPage<StackRow>))]
[JsonSerializable(typeof(RowPage<ApplicationRow>))]
[JsonSerializable(typeof(ApplicationDetails))]
[JsonSerializable(typeof(RowPage<TaskRow>))]
[JsonSerializable(typeof(RowPage<NetworkRow>))]
[JsonSerializable(typeof(IReadOnlyList<NodeGroup>))]
[JsonSerializable(typeof(IReadOnlyList<Problem>))]
[JsonSerializable(typeof(ProblemJson))]
[JsonSerializable(typeof(RowPage<DataRow>))]
[JsonSerializable(typeof(ServiceVersion))]
[JsonSerializable(typeof(UsagePast))]
public sealed partial class ViewJson : JsonSerializerContext;
