using System.ComponentModel;
using System.Diagnostics;

namespace Skep.Client;

/// <summary>Talks with a container by this machine's docker command, which knows every way to an engine: sockets, TLS, ssh and contexts.</summary>
public static class DockerStream
{
    /// <summary>Starts a docker command. What is written goes to its standard input, and reads return its standard output.</summary>
    /// <exception cref="CommandException">This machine has no docker command.</exception>
    public static ProcessStream Open(DockerEndpoint endpoint, params IReadOnlyList<string> arguments)
    {
        var start = new ProcessStartInfo("docker", [.. OptionsFor(endpoint), .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["DOCKER_CERT_PATH"] = endpoint.TlsFolder },
        };
        foreach (var variable in (string[])["DOCKER_CONTEXT", "DOCKER_TLS", "DOCKER_TLS_VERIFY"])
            start.Environment.Remove(variable);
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

    /// <summary>It names no context, because another command may point that at another manager at any time.</summary>
    internal static string[] OptionsFor(DockerEndpoint endpoint)
    {
        if (endpoint.TlsFolder is not { } folder || !endpoint.Address.StartsWith("tcp://", StringComparison.Ordinal))
            return ["-H", endpoint.Address];
        // Docker skips a missing client certificate, but uses the system's CAs only if it is told to.
        string[] tls = endpoint.TrustsAnybody ? ["--tls"]
            : File.Exists(Path.Combine(folder, "ca.pem")) ? ["--tlsverify"]
            : ["--tlsverify", "--tlscacert="];
        return ["-H", endpoint.Address, .. tls];
    }
}
