using Skep.Compose.Model;

namespace Skep.Compose;

/// <summary>The order in which services start.</summary>
internal static class StartOrder
{
    /// <summary>Each service after those that it depends on. docker compose has refused circles.</summary>
    public static IReadOnlyList<string> Of(Project project)
    {
        var order = new List<string>();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var key in project.Services.Keys.Order(StringComparer.Ordinal))
            Add(key);
        return order;

        void Add(string key)
        {
            if (!project.Services.TryGetValue(key, out var service) || !seen.Add(key))
                return;
            foreach (var before in (service.DependsOn?.Keys ?? []).Order(StringComparer.Ordinal))
                Add(before);
            order.Add(key);
        }
    }

    public static IReadOnlyDictionary<string, Readiness> Before(Project project, Model.Service service) =>
        (service.DependsOn ?? new Dictionary<string, Dependency>()).Where(dependency => project.Services.ContainsKey(dependency.Key)).ToDictionary(dependency => dependency.Key, dependency => dependency.Value.Condition switch
        {
            "service_healthy" => Readiness.Healthy,
            "service_completed_successfully" => Readiness.Completed,
            _ => Readiness.Started,
        });

    /// <inheritdoc cref="WantedService.RestartsWith"/>
    public static IReadOnlyList<string> RestartsWith(Model.Service service) =>
        [.. service.DependsOn?.Where(dependency => dependency.Value.Restart).Select(dependency => dependency.Key) ?? []];

    /// <summary>The keys of the services for whose end another one waits.</summary>
    public static HashSet<string> Awaited(Project project) =>
    [
        .. from service in project.Services.Values
           from dependency in service.DependsOn ?? new Dictionary<string, Dependency>()
           where dependency.Value.Condition == "service_completed_successfully"
           select dependency.Key,
    ];
}
