using System.ComponentModel;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Skep.Client;

namespace Skep.Operations;

/// <summary>The Docker contexts of this machine, through which plain docker commands reach a cluster.</summary>
[SuppressMessage("Performance", "CA1822", Justification = "An operation that has no instance leaves the contexts alone.")]
public sealed class DockerContexts
{
    /// <summary>Makes the context, or points it to another manager, and uses it from now on. Returns what the user should know; null if docker led to this cluster before.</summary>
    /// <param name="managers">The managers, first the one to which docker is to go. skep goes to the others when that one does not answer.</param>
    public async Task<string?> UseAsync(string name, IReadOnlyList<SshTarget> managers, string? identity,
        CancellationToken cancellation)
    {
        var addresses = managers.Select(manager => $"ssh://{manager}").ToList();
        try
        {
            var isUsed = DockerEndpoint.Named(name) is not null && (await DockerAsync(["context", "inspect", "--format", "{{.Name}}"], cancellation)).Said == name;
            if (DockerEndpoint.Named(name) is null && await DockerAsync(["context", "create", name, "--description",
                "Cluster created by skep", "--docker", $"host={addresses[0]}"], cancellation) is (false, var said))
                return $"Cannot create the Docker context '{name}': {said}";
            DockerEndpoint.Named(name)?.Lead(addresses);
            if (isUsed)
                return null;
            if (await DockerAsync(["context", "use", name], cancellation) is (false, var refusal))
                return $"Cannot use the Docker context '{name}': {refusal}";
        }
        catch (Win32Exception)
        {
            return "The docker command is not installed on this machine. Once it is, connect with: docker -H "
                + $"{addresses[0]} node ls";
        }
        var configure = identity is null ? ""
            : "\nskep remembers the SSH key. For docker to find it too, add these lines to ~/.ssh/config:\n"
            + $"  Host {string.Join(' ', managers.Select(manager => manager.Host))}\n"
            + $"    IdentityFile \"{SshKeys.FullPath(identity)}\"";
        return "docker now connects to this cluster; try 'docker node ls'. To switch to another context: "
            + $"docker context use NAME{configure}";
    }

    /// <summary>Points the context to another manager if it leads to one of those that are about to stop.</summary>
    public void Avoid(string name, IReadOnlySet<SshTarget> stopping, SshTarget other)
    {
        if (DockerEndpoint.Named(name) is { } context && stopping.Any(target => context.Address == $"ssh://{target}"))
            context.Lead([$"ssh://{other}", .. context.Managers().Where(manager => manager != $"ssh://{other}")]);
    }

    /// <summary>Lets later commands find the cluster's files. A null path stays as it is.</summary>
    public void Remember(string name, string? file, string? packages) => DockerEndpoint.Named(name)?.Remember(file, packages);

    /// <summary>Lets later commands log in to these hosts without --identity.</summary>
    public void RememberKey(string name, string identity, IEnumerable<SshTarget> hosts) =>
        DockerEndpoint.Named(name)?.RememberKey(identity, hosts);

    public bool PointsAt(string name, IEnumerable<SshTarget> hosts) =>
        DockerEndpoint.Named(name) is { } context && hosts.Any(host => context.Address == $"ssh://{host}");

    /// <summary>Removes the context of a cluster that is no more.</summary>
    public async Task RemoveAsync(string name, CancellationToken cancellation)
    {
        if (DockerEndpoint.Named(name) is not null)
            await DockerAsync(["context", "rm", "--force", name], cancellation);
    }

    /// <returns>What it printed, or its errors if it failed.</returns>
    private static async Task<(bool Succeeded, string Said)> DockerAsync(string[] arguments, CancellationToken cancellation)
    {
        using var docker = ChildProcess.Start(new ProcessStartInfo("docker", arguments) { RedirectStandardOutput = true, RedirectStandardError = true });
        var output = docker.StandardOutput.ReadToEndAsync(cancellation);
        var errors = await docker.StandardError.ReadToEndAsync(cancellation);
        await docker.WaitForExitAsync(cancellation);
        return (docker.ExitCode == 0, (docker.ExitCode == 0 ? await output : errors).Trim().ReplaceLineEndings(" "));
    }
}
