using System.Text;
using Skep.Compose.Model;

namespace Skep.Compose;

/// <summary>Makes of a Compose project what a cluster runs. Nothing changes its meaning without a word about it.</summary>
public static class Translation
{
    /// <exception cref="FormatException">A value has a form that Compose does not know.</exception>
    public static Deployment Of(Project project, IProjectFiles files)
    {
        ArgumentNullException.ThrowIfNull(project);
        ArgumentNullException.ThrowIfNull(files);
        var findings = new Findings();
        UnusedKeys.Find(project, findings);
        var (configs, secrets) = (new Dictionary<string, WantedFile>(StringComparer.Ordinal), new Dictionary<string, WantedFile>(StringComparer.Ordinal));
        var configNames = NamesOf(project, "configs", project.Configs, files, findings, configs, (name, content) => ContentName.OfConfig(name, content));
        var secretNames = NamesOf(project, "secrets", project.Secrets, files, findings, secrets, (name, content) => ContentName.OfSecret(name, content));
        var services = StartOrder.Of(project).Select(key => ServiceTranslation.Of(project, key, files, findings, configs, configNames, secretNames)).ToList();
        return new Deployment
        {
            Name = project.Name,
            Networks = NetworkTranslation.Of(project, findings),
            Configs = [.. configs.Values],
            Secrets = [.. secrets.Values],
            External = [.. ExternalOf(project)],
            HasAddresses = project.Services.Values.Any(NetworkTranslation.HasAddress),
            Services = services,
            Findings = findings.All,
        };
    }

    private static IEnumerable<ExternalThing> ExternalOf(Project project)
    {
        foreach (var network in (project.Networks ?? new Dictionary<string, Model.Network?>()).Values.OfType<Model.Network>().Where(network => network.External && network.Name is not ("host" or "none" or "bridge")))
            yield return new("network", network.Name, $"docker network create --driver overlay --attachable {network.Name}");
        foreach (var config in (project.Configs ?? new Dictionary<string, FileObject>()).Values.Where(config => config.External))
            yield return new("config", config.Name, $"docker config create {config.Name} FILE");
        foreach (var secret in (project.Secrets ?? new Dictionary<string, FileObject>()).Values.Where(secret => secret.External))
            yield return new("secret", secret.Name, $"docker secret create {secret.Name} FILE");
    }

    /// <returns>The name in the cluster of each config or secret, by its key in the project.</returns>
    private static Dictionary<string, string> NamesOf(
        Project project, string kind, IReadOnlyDictionary<string, FileObject>? objects, IProjectFiles files, Findings findings, Dictionary<string, WantedFile> wanted, Func<string, byte[], string> nameOf)
    {
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in objects ?? new Dictionary<string, FileObject>())
        {
            var name = value.Name.Length > 0 ? value.Name : $"{project.Name}_{key}";
            names[key] = name;
            if (value.External)
                continue;
            var content = value.Content is { } text ? Encoding.UTF8.GetBytes(text)
                : value.Environment is { } variable ? files.Variable(variable) is { } set ? Encoding.UTF8.GetBytes(set) : null
                : value.File is { } path && files.Look(path) is { IsFolder: false } found && found.Files.TryGetValue("", out var file) ? file.Content : null;
            if (content is null)
            {
                findings.Refuse($"{kind}.{key}", value.Environment is { } missing ? $"the variable {missing} is not set" : $"there is no file {value.File}, or it is larger than 1000 KB");
                continue;
            }
            names[key] = nameOf(name, content);
            wanted[names[key]] = new WantedFile(names[key], content, Labels.Of(project.Name, value.Labels), name);
        }
        return names;
    }
}
