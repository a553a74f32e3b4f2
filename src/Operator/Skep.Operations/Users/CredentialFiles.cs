using System.Text;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Hosts.Access;

namespace Skep.Operations.Users;

/// <summary>The files that a user gets: a Docker context, PEM files, or a folder of settings with a token.</summary>
/// <param name="managers">Their hostnames or addresses.</param>
/// <param name="pemFolder">The value of --pem.</param>
internal sealed class CredentialFiles(string user, Credential credential, string authority, string cluster, IReadOnlyList<string> managers, string? pemFolder)
{
    private const string Staged = ".new";

    private string TokenFolder => $"{user}.docker";

    private string Context => $"{user}.dockercontext";

    private string Host => $"DOCKER_HOST={ContextFile.AddressOf(managers[0])} DOCKER_TLS_VERIFY=1";

    /// <summary>What a user of PEM files sets; null for other credentials.</summary>
    public IReadOnlyDictionary<string, string>? Variables => pemFolder is null ? null : new Dictionary<string, string>
    {
        ["DOCKER_HOST"] = ContextFile.AddressOf(managers[0]),
        ["DOCKER_TLS_VERIFY"] = "1",
        ["DOCKER_CERT_PATH"] = pemFolder,
        [DockerEndpoint.ManagersVariable] = string.Join(',', managers.Select(ContextFile.AddressOf)),
    };

    public string Usage =>
        credential.Token is not null
            ? $"The token for the team dashboard is in {Path.Combine(TokenFolder, "token")}. For docker: DOCKER_CONFIG={TokenFolder} {Host} docker service ls"
        : pemFolder is not null ? $"With the files in {pemFolder}: {Host} DOCKER_CERT_PATH={pemFolder} docker node ls"
        : $"{Context} contains a private key: send it to {user} securely. To use it: docker context import {cluster} {Context} && docker context use {cluster}";

    /// <summary>Writes the files before the former credential ends, and replaces the former files only after that.</summary>
    public async Task ReplaceAsync(Func<Task> grant)
    {
        var files = Contents();
        foreach (var (path, content) in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
            File.Delete(path + Staged);
            await using var file = new FileStream(path + Staged,
                new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite });
            await file.WriteAsync(content);
        }
        try
        {
            await grant();
        }
        catch (CommandException e) when (e is AccessChangedException or DockerException { Status: >= 400 and < 500 })
        {
            files.ForEach(file => File.Delete(file.Path + Staged));
            throw;
        }
        catch (CommandException e)
        {
            throw new CommandException($"{e.Message.TrimEnd('.')}. The grant may have been made: run the same command again. "
                + $"If you connect as {user} and are now refused, use the new credential in "
                + string.Join(", ", files.Select(file => file.Path + Staged)));
        }
        files.ForEach(file => File.Move(file.Path + Staged, file.Path, overwrite: true));
    }

    private List<(string Path, byte[] Content)> Contents()
    {
        static List<(string, byte[])> In(string folder, params (string Name, string Text)[] files) =>
            [.. files.Select(file => (Path.Combine(folder, file.Name), Encoding.UTF8.GetBytes(file.Text)))];
        if (credential.Token is { } token)
        {
            var settings = new JsonObject { ["HttpHeaders"] = new JsonObject { ["Authorization"] = $"Bearer {token}" } };
            return In(TokenFolder, ("ca.pem", authority), ("config.json", settings.ToJsonString() + "\n"), ("token", token + "\n"));
        }
        return pemFolder is null
            ? [(Context, ContextFile.Create(cluster, managers, authority, credential.Certificate, credential.Key))]
            : In(pemFolder, ("ca.pem", authority), ("cert.pem", credential.Certificate), ("key.pem", credential.Key));
    }
}
