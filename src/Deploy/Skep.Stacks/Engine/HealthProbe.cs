using System.Text.Json.Nodes;
using Skep.Planning;
using Skep.Planning.Starting;
using Skep.View;

namespace Skep.Stacks.Engine;

/// <summary>Describes a task's last health check. Managers do not know its output, so this asks the node's engine.</summary>
internal sealed class HealthProbe(DeployContext context, DeployPlan plan)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <returns>Nothing if no health check is known.</returns>
    public async Task<IReadOnlyList<string>> DescribeAsync(Types.Task task, bool onlyIfRun = false)
    {
        var container = await InspectAsync(task);
        var test = (container?["Config"]?["Healthcheck"]?["Test"] as JsonArray)?.Select(word => $"{word}").ToList()
            ?? task.Spec.ContainerSpec?.Healthcheck?.Test;
        var last = (container?["State"]?["Health"]?["Log"] as JsonArray)?.LastOrDefault();
        if (test is not [_, _, ..] || (onlyIfRun && container is not null && last is null))
            return [];
        var environment = plan.Services.SelectMany(step => step.Spec.TaskTemplate.ContainerSpec?.Env ?? []).ToList();
        string Shown(string text) => LastWords.Plain(HealthCheckText.Redact(text, environment));
        var result = last is not null
            ? $"exit code {last["ExitCode"]}: {(Shown($"{last["Output"]}") is [_, ..] output ? output : "no output")}"
            : container is null ? "unknown, because reading it needs an admin's access to the node"
            : "it has not run yet";
        return [$"health check: {Shown(string.Join(' ', test.Skip(1)))}", $"last result: {result}"];
    }

    private async Task<JsonNode?> InspectAsync(Types.Task task)
    {
        if (task.Status.ContainerStatus?.ContainerID is not [_, ..] id || context.OpenEngines?.Invoke() is not { } engines)
            return null;
        using var connections = engines as IDisposable;
        using var limit = new CancellationTokenSource(Timeout, context.Clock);
        try
        {
            var node = await context.Api.Nodes.GetAsync(task.NodeID, limit.Token);
            var isAdmin = await context.Api.PermitAsync(limit.Token) == Docker.Access.Permit.All;
            var engine = isAdmin && engines.IsKnown(node) ? await engines.OpenAsync(node, limit.Token) : context.Api;
            return await engine.Containers.GetJsonAsync(id, limit.Token);
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            return null;
        }
    }
}
