using System.Text.Json.Serialization;
using Skep.Docker.Json;

namespace Skep.View;

/// <summary>A node's part among the managers.</summary>
[JsonConverter(typeof(ManagerRoleConverter))]
public enum ManagerRole
{
    /// <summary>The node is a worker.</summary>
    None,
    Leader,
    Reachable,
    Unreachable,

    /// <summary>There is no leader, and only a leader knows which managers answer.</summary>
    Unknown,
}

public static class ManagerRoles
{
    public static string Name(this ManagerRole role) => role == ManagerRole.None ? "" : role.ToString().ToLowerInvariant();
}

public sealed class ManagerRoleConverter() : StateConverter<ManagerRole>(ManagerRoles.Name);
