using Skep.Client;

namespace Skep.Operations.Provisioning;

/// <summary>A command has found no machine to act on, or no template that says where to look.</summary>
public sealed class NoMachineException(string message) : CommandException(message);
