using Skep.Hosts.Network;

namespace Skep.Hosts.Rotation;

/// <summary>
/// Replaces the WireGuard key of one host. The other hosts learn the new key in advance, and switch by themselves at its
/// first handshake. So the pause does not grow with the cluster, and a command that is killed cuts no host off.
/// </summary>
internal sealed class MeshKeySwitch(ISsh ssh, TimeProvider clock)
{
    /// <param name="mesh">What all hosts have.</param>
    /// <returns>What all hosts have afterwards.</returns>
    public async Task<Mesh> RunAsync(Mesh mesh, SshTarget host, CancellationToken cancellation)
    {
        var key = (await ssh.RunAsync(host, HostScript.CreateMeshKey, cancellation: cancellation)).Trim();
        if (!MeshPeer.IsKey(key) || mesh.Peers.Any(peer => peer.Key == key))
            throw new CommandException($"{host} did not create a new WireGuard key. Check that 'wg genkey' works there");
        var next = mesh.WithKey($"{host}", key);
        var self = next.Peers.Single(peer => peer.Key == key);
        var others = next.Peers.Where(peer => peer != self).ToList();

        await SendAsync(others, HostScript.ExpectMeshKey, next, [mesh.Mark, key, $"{self.Address}"], cancellation);
        await SendAsync([self], HostScript.SetPeers, next, [], cancellation);
        // A host that had no traffic with this one has seen no handshake yet.
        await SendAsync(others, HostScript.SetPeers, next, [], cancellation);
        return next;
    }

    /// <summary>Gives these hosts the mesh's present peers.</summary>
    public Task UpdateAsync(IReadOnlyList<HostChange.SetPeers> changes, CancellationToken cancellation)
    {
        var hosts = changes.Select(change => $"{change.Host.Target}").ToHashSet();
        return changes is [{ Mesh: var mesh }, ..]
            ? SendAsync([.. mesh.Peers.Where(peer => hosts.Contains(peer.Host))], HostScript.SetPeers, mesh, [], cancellation)
            : Task.CompletedTask;
    }

    private Task SendAsync(List<MeshPeer> hosts, HostScript script, Mesh mesh, string[] more, CancellationToken cancellation) =>
        HostLoop.RequireAllAsync(clock, hosts, peer => SshTarget.Parse(peer.Host), "cannot update the WireGuard peers of",
            (peer, stop) =>
                ssh.SendAsync(SshTarget.Parse(peer.Host), script, [.. mesh.ArgumentsFor(peer.Address), .. more], mesh.Text, stop),
            cancellation);
}
