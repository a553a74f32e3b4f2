using System.Text.RegularExpressions;
using Skep.Docker.Access;

namespace Skep.Hosts.Access;

/// <summary>What a user is to have.</summary>
/// <param name="Days">Until the credential expires.</param>
public sealed record Grant(string Name, Permit Permit, bool HasToken, int Days)
{
    /// <summary>What a user was granted.</summary>
    public static Grant Of(ApiUser user) =>
        new(user.Name, user.Permit, user.HasToken, Math.Max(1, (user.Certificate.NotAfter - user.Certificate.NotBefore).Days));
}

/// <summary>What skep access grant was told. Null stands for an option that was left out, which keeps its value.</summary>
public sealed partial record GrantRequest(string Name)
{
    public const int DefaultDays = 365;

    private const int MaxDays = 3650;

    /// <summary>Hosts that go by their CA file look through all users at each connection.</summary>
    private const int MaxUsers = 200;

    public string? Role { get; init; }

    /// <summary>Empty for the whole cluster.</summary>
    public string? Namespace { get; init; }

    /// <summary>That of a deployer.</summary>
    public string? Project { get; init; }

    public bool? HasToken { get; init; }

    public int? Days { get; init; }

    /// <exception cref="CommandException">The request is invalid.</exception>
    public Grant Resolve(UserList users)
    {
        if (!ValidName().IsMatch(Name))
            throw new CommandException($"invalid name '{Name}': use letters, digits, dots, dashes and underscores, and start with a letter or digit");
        if (Days is < 1 or > MaxDays)
            throw new CommandException($"--days must be between 1 and {MaxDays}");
        var former = users.Find(Name);
        if (former is null && users.Credentials.Keys.FirstOrDefault(other => other.Equals(Name, StringComparison.OrdinalIgnoreCase)) is { } namesake)
            throw new CommandException($"there is a user {namesake}, and names must differ in more than case");
        if (former is null && users.Users.Count >= MaxUsers)
            throw new CommandException(
                $"the limit of {MaxUsers} users is reached. List them with 'skep access ls', and revoke those who no longer need access");
        var formerDays = former is null ? DefaultDays : Grant.Of(former).Days;
        return new(Name, PermitAfter(former?.Permit), HasToken ?? former?.HasToken ?? false, Days ?? formerDays);
    }

    private Permit PermitAfter(Permit? former)
    {
        var space = (Namespace ?? former?.Namespace) is [_, ..] kept ? kept : null;
        // No namespace has an admin, so one who is put into a namespace gets its default role.
        var role = Role ?? (former is null || former == Permit.All ? null : former.RoleName);
        if (Project is not null || role == Permit.Deployer)
        {
            role = Role is null or Permit.Deployer ? $"{Permit.Deployer}:{Project ?? former?.Project}"
                : throw new CommandException($"only the role {Permit.Deployer} can be limited to a project");
        }
        try
        {
            var permit = Permit.Of(role, space);
            return permit is not { Role: Docker.Access.Role.Admin, Namespace.Length: > 0 } ? permit : throw new CommandException(
                "an admin cannot be limited to a namespace, where the highest role is operator."
                + (Namespace is null ? $" To give {Name} the whole cluster, add: --namespace ''" : ""));
        }
        catch (FormatException e)
        {
            throw new CommandException(e.Message);
        }
    }

    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,63}\z")]
    private static partial Regex ValidName();
}
