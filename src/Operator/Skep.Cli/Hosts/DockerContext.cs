using System.ComponentModel;
using System.Diagnostics;
using Skep.Client;

namespace Skep.Cli.Hosts;

/// <summary>The docker context on this machine that leads to the cluster, so that plain docker commands reach it.</summary>
internal static class DockerContext
{
    /// <summary>Makes the context, or points it to another manager, and uses it from now on. Returns what the user should know; null if docker led to this cluster before.</summary>
    /// <param name="managers">The managers, first the one to which docker is to go. skep goes to the others when that one does not answer.</param>
    public static async Task<string?> UseAsync(string name, IReadOnlyList<SshTarget> managers, string? identity, CancellationToken cancellation)
    {
        var addresses = managers.Select(manager => $"ssh://{manager}").ToList();
        try
        {
            var isUsed = DockerEndpoint.Named(name) is not null && (await DockerAsync(["context", "inspect", "--format", "{{.Name}}"], cancellation)).Said == name;
            if (DockerEndpoint.Named(name) is null && await DockerAsync(["context", "create", name, "--description", "a cluster made by skep", "--docker", $"host={addresses[0]}"], cancellation) is (false, var said))
                return $"The docker context '{name}' could not be made: {said}";
            DockerEndpoint.Named(name)?.Lead(addresses);
            if (isUsed)
                return null;
            if (await DockerAsync(["context", "use", name], cancellation) is (false, var refusal))
                return $"The docker context '{name}' cannot be used: {refusal}";
        }
        catch (Win32Exception)
        {
            return $"There is no docker command on this machine. With one, this leads to the cluster: docker -H {addresses[0]} node ls";
        }
        var configure = identity is null ? "" : $"\ndocker finds the key when ~/.ssh/config has these lines: Host {string.Join(' ', managers.Select(manager => manager.Host))}, IdentityFile {Path.GetFullPath(identity)}";
        return $"docker commands go to this cluster now, as in 'docker node ls'. The way back: docker context use default{configure}";
    }

    /// <summary>Points the context to another manager if it leads to one of those that are about to stop.</summary>
    public static void Avoid(string name, IReadOnlySet<SshTarget> stopping, SshTarget other)
    {
        if (DockerEndpoint.Named(name) is { } context && stopping.Any(target => context.Address == $"ssh://{target}"))
            context.Lead([$"ssh://{other}", .. context.Managers().Where(manager => manager != $"ssh://{other}")]);
    }

    /// <summary>Removes the context of a cluster that is no more.</summary>
    public static async Task RemoveAsync(string name, CancellationToken cancellation)
    {
        if (DockerEndpoint.Named(name) is not null)
            await DockerAsync(["context", "rm", "--force", name], cancellation);
    }

    /// <returns>What it printed, or its errors if it failed.</returns>
    private static async Task<(bool Succeeded, string Said)> DockerAsync(string[] arguments, CancellationToken cancellation)
    {
        using var docker = Process.Start(new ProcessStartInfo("docker", arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var output = docker.StandardOutput.ReadToEndAsync(cancellation);
        var errors = await docker.StandardError.ReadToEndAsync(cancellation);
        await docker.WaitForExitAsync(cancellation);
        return (docker.ExitCode == 0, (docker.ExitCode == 0 ? await output : errors).Trim().ReplaceLineEndings(" "));
    }
}
