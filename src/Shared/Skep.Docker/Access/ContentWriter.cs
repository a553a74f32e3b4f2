namespace Skep.Docker.Access;

/// <summary>
/// The leader marks each config and secret whose content comes from a user who cannot grant host access. Its name, which
/// anybody can predict, says nothing about that.
/// </summary>
public static class ContentWriter
{
    /// <summary>Its value is deployer or operator.</summary>
    public const string Label = $"{RecordLabels.Prefix}written-by";

    public const string Operator = "operator";

    /// <returns>Null for an admin, and for the users of a namespace, who have all the host access that its admins have.</returns>
    public static string? Of(Permit permit) => permit is not { Role: < Role.Admin, Namespace: "" } ? null
        : permit.Project.Length > 0 ? Permit.Deployer
        : Operator;

    /// <returns>Null if the content is an admin's. Records carry no mark, so any role may have written one.</returns>
    public static string? Of(IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(Label) ?? (labels?.ContainsKey(RecordLabels.Kind) == true ? Operator : null);

    /// <summary>Whether its writer may give a service all the host access that this user may.</summary>
    public static bool IsProvenFor(Permit user, IReadOnlyDictionary<string, string>? labels) =>
        Of(labels) is not { } writer || writer == Of(user) || Of(user) == Operator;

    /// <summary>A permit with the permissions of such a writer.</summary>
    public static Permit PermitOf(string writer) => Permit.Parse(writer == Permit.Deployer ? $"{writer}:any" : Operator);
}
