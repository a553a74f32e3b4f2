using System.Text;
using Skep.Docker.Access;
using Skep.Hosts.Release020;

namespace Skep.Hosts.Access;

/// <summary>The users of a cluster, and the CA of its hosts' certificates in PEM.</summary>
public sealed record StoredUsers(string Authority, UserList List);

/// <summary>Reads and changes the <see cref="UserList"/> through any manager. Changes that are made at once both hold.</summary>
public sealed class ClusterUsers(DockerApi api)
{
    /// <returns>Null if the cluster has no list yet.</returns>
    public async Task<StoredUsers?> ReadAsync(CancellationToken cancellation) =>
        await FindAsync(UserList.ConfigName, cancellation) is { } config ? new(TextOf(config), new(config.Spec.Labels)) : null;

    /// <summary>Does nothing if somebody else was faster.</summary>
    public Task CreateAsync(FormerAccess access, IEnumerable<string> fileHosts, CancellationToken cancellation)
    {
        var labels = access.Credentials.ToDictionary(user => UserList.LabelOf(user.Key), user => user.Value);
        labels[UserList.FileHostsLabel] = string.Join(' ', fileHosts);
        return api.ConfigRecords.TryCreateAsync(
            new() { Name = UserList.ConfigName, Labels = labels, Data = Encoding.UTF8.GetBytes(access.Authority) }, cancellation);
    }

    /// <returns>The CA's certificate and key; null if the cluster does not have the key.</returns>
    public async Task<FormerAccess?> ReadKeyAsync(CancellationToken cancellation) =>
        await FindAsync(UserList.KeyConfigName, cancellation) is { } config && FormerAccess.FromFile(TextOf(config)) is { } authority
            ? authority with { Key = TextOf(config)[authority.Authority.Length..] }
            : null;

    /// <inheritdoc cref="CreateAsync"/>
    public Task StoreKeyAsync(string authority, string key, CancellationToken cancellation) =>
        api.ConfigRecords.TryCreateAsync(new() { Name = UserList.KeyConfigName, Data = Encoding.UTF8.GetBytes(authority + key) },
            cancellation);

    /// <param name="former">The credential on which the grant is based; null for a new user.</param>
    /// <exception cref="AccessChangedException">Somebody else has changed that user meanwhile.</exception>
    public Task GrantAsync(string name, Credential credential, string? former, CancellationToken cancellation) => ChangeAsync(labels =>
    {
        if (labels.GetValueOrDefault(UserList.LabelOf(name)) != former)
            throw new AccessChangedException(name);
        labels[UserList.LabelOf(name)] = credential.Listed;
    }, cancellation);

    public Task RevokeAsync(string name, CancellationToken cancellation) => ChangeAsync(labels => labels.Remove(UserList.LabelOf(name)), cancellation);

    public Task SetFileHostsAsync(IEnumerable<string> hosts, CancellationToken cancellation) =>
        ChangeAsync(labels => labels[UserList.FileHostsLabel] = string.Join(' ', hosts), cancellation);

    /// <summary>
    /// Stores a new CA. All credentials name the former one, and whoever has issued them may have a copy, so they end in the
    /// same write. Each user stays listed with an expired one, which keeps the role for the next grant.
    /// </summary>
    public async Task ReplaceAuthorityAsync(DateTimeOffset now, CancellationToken cancellation)
    {
        var (authority, key) = Certificates.Authority(now);
        // A key without its CA is ignored, so it comes first.
        await ReplaceAsync(UserList.KeyConfigName, authority + key, _ => { }, cancellation);
        await ReplaceAsync(UserList.ConfigName, authority, labels =>
        {
            foreach (var grant in new UserList(labels).Users.Select(Grant.Of))
                labels[UserList.LabelOf(grant.Name)] = Credential.Issue(grant, now.AddDays(-grant.Days)).Listed;
            labels[UserList.RotatingLabel] = "true";
        }, cancellation);
    }

    public Task EndRotationAsync(CancellationToken cancellation) =>
        ChangeAsync(labels => labels.Remove(UserList.RotatingLabel), cancellation);

    /// <summary>Stock managers cannot change a config's data. If the list is lost in between, it is read from the hosts again.</summary>
    private async Task ReplaceAsync(string name, string text, Action<Dictionary<string, string>> relabel, CancellationToken cancellation)
    {
        void Change(Types.ConfigSpec spec)
        {
            spec.Data = Encoding.UTF8.GetBytes(text);
            relabel(spec.Labels ??= []);
        }
        var present = await FindAsync(name, cancellation);
        if (present is not null && await api.IsSkepAsync(cancellation))
        {
            await api.ConfigRecords.UpdateAsync(name, Change, cancellation);
            return;
        }
        if (present is not null)
            await api.Configs.EnsureDeletedAsync(present.ID, cancellation);
        var replacement = present?.Spec ?? new() { Name = name };
        Change(replacement);
        if (!await api.ConfigRecords.TryCreateAsync(replacement, cancellation))
            throw new CommandException($"another command has just created the config {name}");
    }

    private static string TextOf(Types.Config config) => config.Spec.Data is [_, ..] data
        ? Encoding.UTF8.GetString(data)
        : throw new CommandException("only admins can manage access");

    private Task ChangeAsync(Action<Dictionary<string, string>> change, CancellationToken cancellation) =>
        api.ConfigRecords.UpdateAsync(UserList.ConfigName, spec => change(spec.Labels ??= []), cancellation);

    private async Task<Types.Config?> FindAsync(string name, CancellationToken cancellation) =>
        await api.ConfigRecords.FindAsync(name, cancellation);
}
