using System.ComponentModel;
using System.Diagnostics;

namespace Skep.Client;

/// <summary>Talks with a container by this machine's docker command, which knows every way to an engine: sockets, TLS, ssh and contexts.</summary>
public static class DockerStream
{
    /// <summary>Starts a docker command. What is written goes to its standard input, and reads return its standard output.</summary>
    /// <param name="host">The address of the API; null for docker's own choice.</param>
    /// <exception cref="CommandException">This machine has no docker command.</exception>
    public static ProcessStream Open(string? host, params IReadOnlyList<string> arguments)
    {
        var endpoint = DockerEndpoint.Find(host);
        var start = new ProcessStartInfo("docker", [.. endpoint.Context is null ? new[] { "-H", endpoint.Address } : [], .. arguments]) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true };
        try
        {
            return new ProcessStream(ChildProcess.Start(start), failure => new CommandException($"docker {arguments[0]} failed: {failure.Errors.Split("Run 'docker ")[0].Trim()}"));
        }
        catch (Win32Exception)
        {
            throw new CommandException(
                "the docker command is not installed on this machine: install docker-cli (docker-ce-cli in Docker's "
                + "own packages)");
        }
    }
}
