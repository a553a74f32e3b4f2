using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Docker.Grants;
using Skep.Planning;
using Skep.Planning.Specs;

namespace Skep.Cli.Deploy;

/// <summary>A deployment's plan for --json.</summary>
internal static class PlanJson
{
    /// <param name="listsUnchanged">Whether services without a change are listed too.</param>
    public static JsonObject Of(DeployPlan plan, bool listsUnchanged = true) => new()
    {
        ["project"] = plan.Project,
        ["release"] = plan.Number > 0 ? plan.Number : null,
        ["restores"] = plan.Restores?.Number,
        ["startsEdges"] = plan.StartsEdges,
        ["restartsEdges"] = plan.IsolatedNetwork is not null,
        ["services"] = Array([
            .. plan.Services.Where(step => listsUnchanged || step.IsChange).Select(Of),
            .. plan.Removed.Select(service => new JsonObject { ["name"] = service.Spec.Name, ["change"] = "remove" }),
        ]),
        ["volumes"] = Array(plan.Volumes.Select(volume => new JsonObject
        {
            ["name"] = volume.Name,
            ["state"] = JsonNamingPolicy.KebabCaseLower.ConvertName(volume.State.ToString()),
            ["node"] = volume.Hostname,
        })),
        ["notes"] = Array(plan.Findings.Select(finding => new JsonObject { ["place"] = finding.Place, ["text"] = finding.Text })),
    };

    /// <returns>create, update or none.</returns>
    public static string ChangeOf(ServiceStep step) => step.Action switch
    {
        ServiceAction.None => "none",
        ServiceAction.Create => "create",
        _ => "update",
    };

    private static JsonObject Of(ServiceStep step) => new()
    {
        ["name"] = step.Name,
        ["change"] = ChangeOf(step),
        ["image"] = step.Spec.Image(),
        ["restartsTasks"] = step.IsChange && step.RestartsTasks,
        ["hostAccess"] = new JsonObject((HostGrant.Of(step.Spec.TaskTemplate.ContainerSpec)?.Settings() ?? [])
            .Select(setting => KeyValuePair.Create(setting.Key, (JsonNode?)setting.Value))),
        ["fields"] = Array(step.Changes.Where(_ => step.IsChange).Select(change => new JsonObject
        {
            ["field"] = change.Field,
            ["change"] = change.Kind,
            ["old"] = change.Old,
            ["new"] = change.New,
        })),
    };

    private static JsonArray Array(IEnumerable<JsonNode> items) => new([.. items]);
}
