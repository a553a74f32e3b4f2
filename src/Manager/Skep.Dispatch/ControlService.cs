using Skep.Wire;

namespace Skep.Dispatch;

/// <summary>
/// SwarmKit's Control service on the cluster port. Managers of Skep forward all inputs through <see cref="Leader.LeaderService"/>, so every call here answers
/// Unimplemented. The service is mapped all the same, so that callers that are no managers get an error about their role.
/// </summary>
public sealed class ControlService : Control.ControlBase;
