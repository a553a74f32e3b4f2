namespace Skep.Docker.Json;

/// <summary>Leaves out the property only when it is null, like a Go pointer with <c>omitempty</c>. A 0 that was set is written.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class GoPointerAttribute : Attribute;
