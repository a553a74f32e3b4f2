using System.Text.Json;

namespace Skep.Docker.Json;

/// <summary>Reads and writes a state by its name. Null, and the states of a newer Docker, become the default.</summary>
public abstract class StateConverter<T>(Func<T, string> nameOf) : JsonConverter<T>
    where T : struct, Enum
{
    private readonly T[] _states = Enum.GetValues<T>();

    public override bool HandleNull => true;

    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.Null)
            return default;
        foreach (var state in _states)
        {
            if (reader.ValueTextEquals(nameOf(state)))
                return state;
        }
        return default;
    }

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        writer.WriteStringValue(nameOf(value));
}

public sealed class TaskStateConverter() : StateConverter<TaskState>(StateNames.Name);

public sealed class NodeStateConverter() : StateConverter<NodeState>(StateNames.Name);
