using System.Text.RegularExpressions;

namespace Skep.Docker.Access;

/// <summary>Each role may do all that those before it may.</summary>
public enum Role
{
    Viewer,

    /// <summary>A viewer who may read logs too.</summary>
    LogViewer,
    Developer,
    Operator,
    Admin,
}

/// <summary>What somebody may do at the API, and where. As text: admin, developer@team-a, deployer:shop, deployer:shop@team-a.</summary>
public sealed partial record Permit
{
    /// <summary>By these headers of a request an admin gives up rights. The answer repeats the namespace, which a manager without namespaces does not.</summary>
    public const string NamespaceHeader = "Skep-Namespace", RoleHeader = "Skep-Role";

    /// <summary>The name of a developer's role that is limited to one <see cref="Project"/>.</summary>
    public const string Deployer = "deployer";

    private static readonly string[] s_roles = ["viewer", "log-viewer", "developer", "operator", "admin"];

    private Permit(Role role, string space) => (Role, Namespace) = (role, space);

    public static Permit All { get; } = new(Role.Admin, "");

    public static string RoleNames => string.Join(", ", s_roles.Append(Deployer));

    public Role Role { get; }

    /// <summary>Empty for the whole cluster.</summary>
    public string Namespace { get; }

    /// <summary>The one project of a deployer; empty for all other roles.</summary>
    public string Project { get; private init; } = "";

    /// <summary>Whether it is limited to a project or a namespace.</summary>
    public bool IsConfined => Project.Length > 0 || Namespace.Length > 0;

    /// <summary>With the project, if there is one.</summary>
    public string RoleName => Project.Length > 0 ? $"{Deployer}:{Project}" : NameOf(Role);

    /// <returns>Null if no deployer can have that project.</returns>
    public static Permit? OfDeployer(string? project, string space) =>
        project is not null && ProjectName().IsMatch(project) ? new(Role.Developer, space) { Project = project } : null;

    public static string NameOf(Role role) => s_roles[(int)role];

    /// <param name="role">Null for a developer of the namespace, or without one for an admin.</param>
    /// <exception cref="FormatException">The message says what is wrong.</exception>
    public static Permit Of(string? role, string? space)
    {
        if (space is not null && !Name().IsMatch(space))
            throw new FormatException($"invalid namespace name '{space}'");
        if (role?.Split(':', 2) is [Deployer, .. var rest])
        {
            return rest is [var project] && ProjectName().IsMatch(project) ? new(Role.Developer, space ?? "") { Project = project }
                : throw new FormatException("a deployer needs the name of a Compose project (--project): lowercase, and not beginning with skep-");
        }
        var found = (Role)Array.IndexOf(s_roles, role ?? (space is null ? "admin" : "developer"));
        if (found < 0)
            throw new FormatException($"there is no role '{role}'. The roles are {RoleNames}");
        return found == Role.Developer && space is null ? throw new FormatException("a developer needs a namespace (--namespace)") : new(found, space ?? "");
    }

    /// <inheritdoc cref="Of"/>
    public static Permit Parse(string text) => text.Split('@', 2) is [var role, var space] ? Of(role, space) : Of(text, null);

    /// <summary>A skep command as an admin types it, to act where this user does.</summary>
    public string AsAdmin(string command) => Namespace.Length > 0 ? $"SKEP_NAMESPACE={Namespace} {command}" : command;

    public override string ToString() => Namespace.Length == 0 ? RoleName : $"{RoleName}@{Namespace}";

    [GeneratedRegex(@"^[a-z0-9-]{1,24}\z")]
    private static partial Regex Name();

    [GeneratedRegex(@"^(?!skep(-|\z))[a-z0-9][a-z0-9_-]{0,61}\z")]
    private static partial Regex ProjectName();
}
