using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Compose;
using Skep.Compose.Model;
using Skep.Planning;

namespace Skep.Simulation.Deployments.Users;

/// <summary>One version of the application's Compose file.</summary>
internal sealed class ComposeFile(ImmutableList<ServiceShape> services) : IProjectFiles
{
    public const string Stack = "app";

    public ImmutableList<ServiceShape> Services => services;

    public Deployment Deployment => field ??= Translation.Of(Project.Parse(ToJson().ToJsonString()), this);

    public string Folder => "/project";

    /// <summary>The key in the file of a service or volume.</summary>
    public static string KeyOf(string name) => name[(Stack.Length + 1)..];

    public ServiceShape? Find(string name) => services.Find(service => service.Name == name);

    public IEnumerable<ServiceShape> UsersOf(string volume) => services.Where(service => service.Volume == volume);

    public bool HasSameServices(ComposeFile other) =>
        services.Count == other.Services.Count
            && services.TrueForAll(service => service == other.Find(service.Name));

    public ComposeFile Replace(ServiceShape old, ServiceShape service) => new(services.Replace(old, service));

    public ProjectPath? Look(string path, IReadOnlyCollection<string> skipped) => null;

    public bool IsBeside(string path) => false;

    public string? Variable(string name) => null;

    public override string ToString() => string.Join(' ', services);

    /// <summary>What docker compose config --format json prints.</summary>
    private JsonObject ToJson()
    {
        var project = new JsonObject
        {
            ["name"] = Stack,
            ["networks"] = new JsonObject { ["default"] = new JsonObject { ["name"] = $"{Stack}_default" } },
            ["services"] = new JsonObject(),
            ["volumes"] = new JsonObject(),
            ["configs"] = new JsonObject(),
            ["secrets"] = new JsonObject(),
        };
        foreach (var service in services)
        {
            var key = KeyOf(service.Name);
            var json = project["services"]![key] = ToJson(service);
            if (service.Volume is { } volume)
            {
                project["volumes"]![KeyOf(volume)] = new JsonObject { ["name"] = volume };
                json["volumes"] = new JsonArray(
                    new JsonObject { ["type"] = "volume", ["source"] = KeyOf(volume), ["target"] = "/data" });
            }
            foreach (var (kind, content) in new[] { ("configs", service.Task.Config), ("secrets", service.Task.Secret) })
            {
                if (content is null)
                    continue;
                project[kind]![key] = new JsonObject { ["name"] = service.Name, ["content"] = content };
                json[kind] = new JsonArray(new JsonObject { ["source"] = key });
            }
        }
        return project;
    }

    private JsonObject ToJson(ServiceShape service)
    {
        var deploy = service.Mode == Mode.Global
            ? new JsonObject { ["mode"] = "global" }
            : new JsonObject { ["replicas"] = service.Replicas };
        if (service.IsJob)
            deploy["mode"] = "replicated-job";
        else
            deploy["update_config"] = new JsonObject { ["monitor"] = "5s" };
        if (service.Constraints.Length > 0)
            deploy["placement"] = new JsonObject { ["constraints"] = new JsonArray(service.Constraints) };
        var json = new JsonObject
        {
            ["image"] = service.Task.Tag,
            ["environment"] = new JsonObject { [TaskShape.Variable] = service.Task.Setting },
            ["deploy"] = deploy,
        };
        if (service.Port > 0)
        {
            var published = service.Port.ToString(CultureInfo.InvariantCulture);
            json["ports"] = new JsonArray(
                new JsonObject { ["mode"] = "ingress", ["protocol"] = "tcp", ["target"] = 80, ["published"] = published });
        }
        // Servers without data start after the migrations.
        if (service is { IsJob: false, Volume: null })
        {
            json["depends_on"] = new JsonObject(services.Where(other => other.IsJob).Select(job =>
                KeyValuePair.Create(KeyOf(job.Name),
                    (JsonNode?)new JsonObject { ["condition"] = "service_completed_successfully" })));
        }
        return json;
    }
}
