using System.Text.Json;
using Skep.Docker.Json;

namespace Skep.UnitTests;

/// <summary>Objects of the Docker API, from their JSON.</summary>
internal static class DockerObject
{
    public static T Parse<T>(string json) => JsonSerializer.Deserialize(json, GoJson.TypeOf<T>())!;

    public static IReadOnlyList<T> List<T>(string json) => [.. Parse<IEnumerable<T>>(json)];
}
