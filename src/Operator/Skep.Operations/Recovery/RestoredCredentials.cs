using Skep.Client;
using Skep.Docker.Access;
using Skep.Operations.Clusters;

namespace Skep.Operations.Recovery;

/// <summary>The credentials that a restored cluster accepts. Its backup knows nothing of later revocations.</summary>
/// <param name="Tokens">The names of the valid join tokens that an admin has created.</param>
internal sealed record RestoredCredentials(IReadOnlyList<string> Tokens, UserList Users)
{
    public static async Task<RestoredCredentials> ReadAsync(DockerApi api, CancellationToken cancellation)
    {
        var tokens = await api.Tokens.ListAsync(cancellation) ?? [];
        var users = await api.Configs.FindByNameAsync(UserList.ConfigName, cancellation);
        return new(
            [.. tokens.Where(token => token is { State: Types.NodeToken.Valid, Spec.Automatic: false }).Select(token => token.ID)],
            new(users?.Spec.Labels));
    }

    public static RestoredCredentials Of(Storage.SavedCluster saved, DateTimeOffset now) => new(
        saved.ValidTokens(now), new(saved.Store.Read(state => state.Configs.ByName(UserList.ConfigName)?.Spec.Annotations.Labels)));

    public void Report(OperationContext context)
    {
        if (Tokens.Count > 0)
        {
            context.Warn("these join tokens are valid, even if they were revoked or used up after the backup: "
                + $"{string.Join(", ", Tokens.Order(StringComparer.Ordinal))}. To revoke one: skep node token revoke NAME");
        }
        if (Users.Users.Where(user => user.Expires > context.Clock.GetUtcNow()).Select(user => user.Name).ToList() is [_, ..] names)
        {
            context.Warn("these users have the credentials of the backup, even if they were revoked or renewed after it: "
                + $"{string.Join(", ", names)}. To revoke one: skep access revoke NAME");
        }
        if (Users.Users.Count > 0)
        {
            context.Errors.WriteLine(
                $"note: the API's CA is that of the backup. If you rotated it later, do so again: {RotateKeysOperation.Command}");
        }
        context.Errors.WriteLine("note: the permanent join tokens are those of the backup. If you rotated one after it, "
            + "do so again: docker swarm join-token --rotate worker (or manager)");
    }
}
