using System.Diagnostics;
using System.Text.Json;
using Skep.Docker.Json;
using Skep.View;

namespace Skep.Client;

/// <summary>What opens a registry for somebody.</summary>
/// <param name="Registry">Its host and port; "docker.io" for Docker Hub.</param>
/// <param name="IsToken">Whether the password is an identity token.</param>
public sealed record RegistryCredentials(string Registry, string Username, string Password, bool IsToken = false)
{
    private const string Variable = "DOCKER_AUTH_CONFIG";

    /// <summary>The name under which docker keeps the credentials for Docker Hub.</summary>
    private const string HubAddress = "https://index.docker.io/v1/";

    /// <summary>Helpers exit with 1 for every failure. Only this output means that they have no credentials.</summary>
    private const string NotFound = "credentials not found in native keychain";

    /// <summary>The value of the header X-Registry-Auth, with which a service is created or updated.</summary>
    public string Header => Convert.ToBase64String(JsonSerializer.SerializeToUtf8Bytes(Message, GoJson.TypeOf<Types.AuthConfig>())).Replace('+', '-').Replace('/', '_');

    /// <summary>The body of /auth, which tries the credentials.</summary>
    public Types.AuthConfig Message => new() { Username = IsToken ? "" : Username, Password = IsToken ? "" : Password, IdentityToken = IsToken ? Password : "", ServerAddress = AddressOf(Registry) };

    /// <summary>When they end; null if they do not say it. Those of cloud providers live for hours or days.</summary>
    public DateTimeOffset? Ends => RegistryToken.EndOf(Password);

    /// <summary>The credentials that 'docker login' left on this machine; null if there are none.</summary>
    /// <exception cref="CredentialHelperException">The credential helper is missing or fails.</exception>
    /// <exception cref="CommandException">Docker's settings are damaged.</exception>
    public static Task<RegistryCredentials?> FindAsync(string registry, CancellationToken cancellation) =>
        FindAsync(registry, DockerSettings.Folder, Environment.GetEnvironmentVariable(Variable), cancellation);

    /// <param name="registry">Its host and port.</param>
    /// <param name="settings">Docker's folder.</param>
    /// <param name="variable">What DOCKER_AUTH_CONFIG holds. It counts more than the folder.</param>
    /// <param name="cancellation">Ends the search.</param>
    internal static async Task<RegistryCredentials?> FindAsync(string registry, string settings, string? variable, CancellationToken cancellation)
    {
        registry = ImageName.CanonicalRegistry(registry);
        if (variable is { Length: > 0 } && Stored(registry, DockerSettings.Parse<Types.CommandConfig>(variable, Variable), Variable) is { } given)
            return given;
        var file = Path.Combine(settings, DockerSettings.ConfigFile);
        var config = DockerSettings.Read<Types.CommandConfig>(file);
        var address = AddressOf(registry);
        return (config?.CredHelpers?.GetValueOrDefault(address) ?? config?.CredsStore) is { Length: > 0 } helper
            ? await AskAsync(helper, registry, address, cancellation)
            : Stored(registry, config, file);
    }

    /// <summary>Old versions of docker and other programs store credentials under a URL, such as https://registry/v1/.</summary>
    private static RegistryCredentials? Stored(string registry, Types.CommandConfig? config, string from)
    {
        var address = AddressOf(registry);
        if ((config?.Auths?.GetValueOrDefault(address) ?? config?.Auths?.FirstOrDefault(entry => HostOf(entry.Key) == HostOf(address)).Value) is not { } stored)
            return null;
        if (stored.IdentityToken.Length > 0)
            return new RegistryCredentials(registry, "", stored.IdentityToken, IsToken: true);
        if (stored is { Auth.Length: 0, Username.Length: > 0 })
            return new RegistryCredentials(registry, stored.Username, stored.Password);
        try
        {
            var both = Encoding.UTF8.GetString(Convert.FromBase64String(stored.Auth)).Split(':', 2);
            return both.Length == 2 ? new RegistryCredentials(registry, both[0], both[1]) : null;
        }
        catch (FormatException)
        {
            throw new CommandException(
                $"{from} has invalid credentials for {registry}. Run 'docker login {registry}' again");
        }
    }

    private static Process StartHelper(string name)
    {
        try
        {
            return ChildProcess.Start(new(name, ["get"]) { RedirectStandardInput = true, RedirectStandardOutput = true });
        }
        catch (System.ComponentModel.Win32Exception)
        {
            throw new CredentialHelperException($"Docker's credential helper {name} is not installed on this machine");
        }
    }

    private static async Task<RegistryCredentials?> AskAsync(string helper, string registry, string address, CancellationToken cancellation)
    {
        using var process = StartHelper($"docker-credential-{helper}");
        try
        {
            await process.StandardInput.WriteAsync(address.AsMemory(), cancellation);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The helper has exited without reading. Its output and its exit code say why.
        }
        var said = await ProcessText.ReadAsync(process, process.StandardOutput, cancellation);
        await process.WaitForExitAsync(cancellation);
        if (process.ExitCode != 0)
        {
            var reason = said.Trim() is { Length: > 0 } words ? words : $"exit code {process.ExitCode}";
            return reason == NotFound ? null : throw new CredentialHelperException(
                $"Docker's credential helper docker-credential-{helper} failed for {registry}: {reason}");
        }
        // Helpers mark an identity token by this name.
        return DockerSettings.Parse<Types.HelperAnswer>(said, $"the output of docker-credential-{helper}") is { Secret.Length: > 0 } found
            ? new RegistryCredentials(registry, found.Username, found.Secret, IsToken: found.Username == "<token>")
            : null;
    }

    private static string HostOf(string address) => address.Split("://")[^1].Split('/')[0];

    private static string AddressOf(string registry) => registry == ImageName.Hub ? HubAddress : registry;
}
