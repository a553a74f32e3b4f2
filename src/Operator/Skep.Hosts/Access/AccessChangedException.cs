namespace Skep.Hosts.Access;

/// <summary>A grant was not made, because the user had changed since it was read.</summary>
public sealed class AccessChangedException(string user)
    : CommandException($"somebody else has just changed the access of {user}. See: skep access ls");
