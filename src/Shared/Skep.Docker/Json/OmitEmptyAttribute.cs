namespace Skep.Docker.Json;

/// <summary>Leaves out the property when it is empty (null, 0, false, "", no elements), like Go's <c>omitempty</c>. On a type, it is for all its properties. Clients' templates and scripts rely on this.</summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Class)]
public sealed class OmitEmptyAttribute : Attribute;
