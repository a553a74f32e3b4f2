using System.Text;
using Skep.Compose.Folders;
using Skep.Compose.Model;

namespace Skep.Compose;

/// <summary>Makes of a Compose project what a cluster runs. Nothing changes its meaning without a word about it.</summary>
public static class Translation
{
    /// <summary>The top-level key that lists the folders that are data, whatever they hold.</summary>
    public const string DataFoldersKey = "x-data-folders";

    /// <inheritdoc cref="RouteTranslation.IsolationKey"/>
    public const string IsolationKey = RouteTranslation.IsolationKey;

    /// <param name="state">Null for a cluster that knows nothing of the project.</param>
    public static Deployment Of(Project project, IProjectFiles files, ProjectState? state = null)
    {
        state ??= new();
        var findings = new Findings();
        UnusedKeys.Find(project, findings);
        RouteTranslation.Check(project, findings);
        var names = new Dictionary<string, string>();
        var configs = FilesOf(project, "configs", project.Configs, files, findings, names);
        var secrets = FilesOf(project, "secrets", project.Secrets, files, findings, names);
        var context = new ProjectContext(project, files, state, new(project, files, state, findings), names);
        var (services, awaited, wantsSystemImage) = (new List<WantedService>(), StartOrder.Awaited(project), false);
        foreach (var key in StartOrder.Of(project))
        {
            try
            {
                var (made, service) = ServiceForms.Choose(context, key, awaited.Contains(key));
                if (made.FileVolumes.Count > 0)
                {
                    services.Add(FileService.Of(made, service.Spec.TaskTemplate.Placement));
                    service = service with { After = new Dictionary<string, Readiness>(service.After) { [services[^1].Key] = Readiness.Healthy } };
                }
                services.Add(service with { ImageCheck = state.CheckOf(made.Service.Image ?? "") });
                findings.Add(made.Findings);
                configs.AddRange(made.Configs);
                secrets.AddRange(made.Secrets);
                wantsSystemImage |= made.WantsSystemImage;
            }
            catch (FormatException e)
            {
                findings.Refuse($"services.{key}", e.Message);
            }
        }
        foreach (var same in services.GroupBy(service => service.Name).Where(same => same.Count() > 1))
            findings.Refuse($"services.{same.Last().Key}",
                $"this service and {same.First().Key} would both be named {same.Key} in the cluster. Rename one of them");
        return Planning.Specs.ShortNames.OffProxyNetwork(new Deployment
        {
            Name = project.Name,
            Networks = NetworkTranslation.Of(project, findings),
            Configs = [.. configs.DistinctBy(file => file.Name)],
            Secrets = [.. secrets.DistinctBy(file => file.Name)],
            External = [.. ExternalOf(project)],
            HasAddresses = project.Services.Values.Any(service => RouteTranslation.NeedsEdges(project, service)),
            Services = [.. services.DistinctBy(service => service.Name)],
            Replicated = ReplicatedDeclaration.Of(project, findings),
            Findings = findings.All,
            WantsSystemImage = wantsSystemImage,
        });
    }

    /// <summary>What can be said without a cluster: all but the bind mounts. Its refusals hold for every cluster.</summary>
    public static Deployment OutlineOf(Project project, IProjectFiles files)
    {
        var services = project.Services.ToDictionary(service => service.Key, service => service.Value with
        {
            Volumes = service.Value.Volumes?.Where(mounted => mounted.Type != "bind").ToList(),
        });
        return Of(project with { Services = services }, files);
    }

    /// <summary>The names that a service and its companion have in the cluster.</summary>
    public static IEnumerable<string> NamesOf(string project, string key) =>
        [ClusterName.Of(project, key), FileService.NameOf(ClusterName.Of(project, key))];

    private static IEnumerable<ExternalThing> ExternalOf(Project project)
    {
        foreach (var network in (project.Networks ?? new Dictionary<string, Model.Network?>()).Values.OfType<Model.Network>().Where(network => network.External && network.Name is not ("host" or "none" or "bridge")))
            yield return new("network", network.Name, $"docker network create --driver overlay --attachable {network.Name}");
        foreach (var config in (project.Configs ?? new Dictionary<string, FileObject>()).Values.Where(config => config.External))
            yield return new("config", config.Name, $"docker config create {config.Name} FILE");
        foreach (var secret in (project.Secrets ?? new Dictionary<string, FileObject>()).Values.Where(secret => secret.External))
            yield return new("secret", secret.Name, $"docker secret create {secret.Name} FILE");
    }

    /// <param name="kind">configs or secrets.</param>
    /// <param name="names">See <see cref="ProjectContext.Names"/>.</param>
    private static List<WantedFile> FilesOf(Project project, string kind, IReadOnlyDictionary<string, FileObject>? objects,
        IProjectFiles files, Findings findings, Dictionary<string, string> names)
    {
        var wanted = new List<WantedFile>();
        var maxBytes = kind == "secrets" ? ShippedFiles.MaxSecretBytes : ShippedFiles.MaxConfigBytes;
        foreach (var (key, value) in objects ?? new Dictionary<string, FileObject>())
        {
            var (place, name) = ($"{kind}.{key}", value.Name.Length > 0 ? value.Name : $"{project.Name}_{key}");
            names[place] = name;
            if (value.External)
                continue;
            var found = value.File is { } path ? files.Look(path, []) : null;
            var text = value.Content ?? (value.Environment is { } variable ? files.Variable(variable) : null);
            var content = text is not null ? Encoding.UTF8.GetBytes(text) : found is { IsFolder: false, Problem: null } ? found.Root.Content : null;
            if (content is null || content.Length > maxBytes)
            {
                findings.Refuse(place, content is not null ? $"it is larger than Docker's limit of {(maxBytes + 1) / 1024} KB. Mount it under volumes"
                    : value.Environment is { } missing ? $"the variable {missing} is not set"
                    : found?.Problem is { } problem ? $"cannot use {value.File}, because {problem}"
                    : $"there is no file {value.File}");
                continue;
            }
            if (content.Length == 0)
            {
                findings.Note(place, "it is empty, so Skep adds a newline: Swarm cannot store an empty config or secret");
                content = "\n"u8.ToArray();
            }
            if (found is { Root.IsPublic: false })
                findings.Note(place, "every user in the container can read it, unless the service sets its mode");
            names[place] = kind == "secrets" ? ContentName.OfSecret(name, content) : ContentName.OfConfig(name, content);
            wanted.Add(new(names[place], content, Labels.Of(project.Name, value.Labels), name));
        }
        return wanted;
    }
}
