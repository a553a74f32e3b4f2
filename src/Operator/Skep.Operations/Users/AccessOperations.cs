using Skep.Client;
using Skep.Docker.Access;
using Skep.Hosts.Access;

namespace Skep.Operations.Users;

/// <summary>What a grant or a revocation has done.</summary>
/// <param name="Change">In a dry run, what would be done; else null.</param>
public sealed record AccessResult(string Name, string? Change)
{
    /// <summary>Null for a revocation.</summary>
    public ApiUser? User { get; init; }

    /// <summary>The environment variables for a credential in PEM files; null for others.</summary>
    public IReadOnlyDictionary<string, string>? Variables { get; init; }

    public Types.Info Cluster { get; init; } = new();

    /// <summary>By host: why it still has the former list of users.</summary>
    public AccessOutcome Hosts { get; init; } = AccessOutcome.Unchanged;

    public TimeSpan Elapsed { get; init; }

    public void ThrowIfFailed()
    {
        if (User is null)
            Hosts.ThrowIfFailed($"{Name} is not in the cluster's list now, but these hosts may still accept that user",
                $"skep access revoke {Name}");
        else
            Hosts.ThrowIfFailed("these hosts do not know of the change yet", "skep apply");
    }
}

/// <summary>Grants and revokes access to the Docker API over TLS.</summary>
public static class AccessOperations
{
    /// <param name="address">Where the user reaches the managers; null for that of a manager.</param>
    /// <param name="pemFolder">Gets PEM files in place of a Docker context; null for none.</param>
    public static async Task<AccessResult> GrantAsync(
        AccessSession session, GrantRequest request, string? address, string? pemFolder, CancellationToken cancellation)
    {
        var context = session.Context;
        var grant = request.Resolve(await session.ReadAsync(migrates: false, cancellation));
        await CheckAsync(grant, session, cancellation);
        if (session.IsDryRun)
        {
            var enablesTls = session.ServesTls
                ? ""
                : $", and the managers would be restarted one at a time to serve TLS on port {HostAccess.Port}";
            return new(grant.Name,
                $"{grant.Name} would get access as {grant.Permit} for {Amounts.Say((grant.Days, "day"))}{enablesTls}.");
        }
        var (authority, users) = await session.EnableTlsAsync(cancellation);
        grant = request.Resolve(users);
        var credential = Credential.Issue(grant, context.Clock.GetUtcNow());
        var managers = await session.ManagersAsync(cancellation);
        if (address is not null)
            managers = [address, .. managers.Where(manager => manager != address)];
        var files = new CredentialFiles(grant.Name, credential, authority, session.Name, managers, pemFolder);
        // Admins who renew themselves lose this connection, so all else is read before.
        var cluster = (await session.Api.InfoAsync(cancellation)).Swarm;
        await files.ReplaceAsync(() =>
            session.Users.GrantAsync(grant.Name, credential, users.Credentials.GetValueOrDefault(grant.Name), cancellation));

        var (user, former) = (new ApiUser(grant.Name, PersonCertificate.ReadAll(credential.Certificate)[0]), users.Find(grant.Name));
        if (former is null)
            WarnOfWideAccess(context, request, grant);
        var change = former is null ? "."
            : $"{(former.Permit == grant.Permit ? "" : $", and was {former.Permit}")}. "
                + $"The former {(former.HasToken ? "token" : "certificate")} no longer works.";
        context.Report(FormattableString.Invariant($"{grant.Name} is {grant.Permit} until {user.Expires:yyyy-MM-dd}{change}"));
        context.Report(files.Usage);
        if (managers.Count > 1 && files.Variables?[DockerEndpoint.ManagersVariable] is { } list)
            context.Report($"For failover to the other managers, also set: {DockerEndpoint.ManagersVariable}={list}");
        if (users.IsRotating)
        {
            context.Warn("the API's CA is being rotated, so this credential works only on hosts that have their new certificate. "
                + $"If that rotation was interrupted, complete it: {Clusters.RotateKeysOperation.Command}");
        }
        var hosts = await session.UpdateHostsAsync(users, cancellation);
        return new(grant.Name, null)
        {
            User = user,
            Variables = files.Variables,
            Cluster = cluster,
            Hosts = hosts,
            Elapsed = session.Elapsed,
        };
    }

    public static async Task<AccessResult> RevokeAsync(AccessSession session, string name, CancellationToken cancellation)
    {
        var users = await session.ReadAsync(migrates: !session.IsDryRun, cancellation);
        var known = string.Join(", ", users.Credentials.Keys.Order(StringComparer.Ordinal).DefaultIfEmpty("none"));
        var unknown = new CommandException($"no such user: '{name}'. Users with access: {known}");
        var isListed = users.Credentials.ContainsKey(name);
        if (session.IsDryRun)
            return isListed ? new(name, $"The access of {name} would be revoked.") : throw unknown;
        // Admins who revoke themselves lose this connection.
        var cluster = (await session.Api.InfoAsync(cancellation)).Swarm;
        if (isListed)
            await session.Users.RevokeAsync(name, cancellation);
        // A revocation that missed a host is finished by repeating it.
        var hosts = await session.UpdateHostsAsync(users, cancellation);
        if (hosts.Failures.Count == 0)
        {
            if (!isListed && !hosts.WereChanged)
                throw unknown;
            session.Context.Report($"Revoked the access of {name}.");
            if (users.Users.Where(other => other.Permit == Permit.All).Select(other => other.Name).SequenceEqual([name]))
                session.Context.Warn("that was the last admin with TLS access. The next grant needs ssh and cluster.yaml");
        }
        return new(name, null) { Cluster = cluster, Hosts = hosts, Elapsed = session.Elapsed };
    }

    private static void WarnOfWideAccess(OperationContext context, GrantRequest request, Grant grant)
    {
        if (request.Role is null && grant.Permit == Permit.All)
        {
            context.Warn($"{grant.Name} is a new user without --role, and so is an admin, with root access to all hosts. "
                + $"If that was a typo: skep access revoke {grant.Name}");
        }
        if (request.Namespace is null && Environment.GetEnvironmentVariable("SKEP_NAMESPACE") is [_, ..] current)
        {
            context.Warn($"SKEP_NAMESPACE does not apply here, so {grant.Name} has the whole cluster. "
                + $"To limit that user, run the same command with: --namespace {current}");
        }
    }

    private static async Task CheckAsync(Grant grant, AccessSession session, CancellationToken cancellation)
    {
        if ((grant.Permit != Permit.All || grant.HasToken) && !await session.Api.IsSkepAsync(cancellation))
            throw new CommandException(
                "Docker's built-in managers do not support roles, namespaces or tokens. "
                + "To migrate to Skep's managers: skep cluster adopt");
        if (grant.Permit.Namespace is [_, ..] space && session.Spec?.Namespaces.Any(listed => listed.Name == space) != true
            && await session.Api.Namespaces.FindAsync(space, cancellation) is null)
            session.Context.Warn(
                $" there is no namespace {space}, so {grant.Name} can do nothing yet. To create it: skep namespace create {space}");
    }
}
