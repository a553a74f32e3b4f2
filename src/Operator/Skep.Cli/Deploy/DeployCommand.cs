using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Cli.Edge;
using Skep.Cli.Follow;
using Skep.Cli.Images;
using Skep.Client;
using Skep.Compose;
using Skep.Images;

namespace Skep.Cli.Deploy;

/// <summary>skep deploy runs the project of a Compose file on a cluster.</summary>
internal static class DeployCommand
{
    public static Command Create(Option<string?> host)
    {
        var files = new Option<string[]>("--file", "-f") { Description = "Compose file. Repeat it to merge several (default: as for docker compose)" };
        var variables = new Option<string[]>("--env-file") { Description = "File with environment variables (default: .env)" };
        var profiles = new Option<string[]>("--profile") { Description = "Also deploy the services of this profile" };
        var name = new Option<string?>("--project-name", "-p") { Description = "Project name (default: the Compose file's name key, or its directory)" };
        var build = new Option<bool>("--build") { Description = "Also build images whose names refer to a registry" };
        var plan = CommonOptions.DryRun("--plan");
        var yes = CommonOptions.Yes();
        var json = CommonOptions.Json();
        var limit = CommonOptions.Seconds("--timeout", "How long to wait for each service to become ready", 300);
        var command = new Command("deploy", """
            Deploy a Compose project. It shows the changes and asks for confirmation first. If a service does not become
            ready, the deployment is rolled back and the reason is printed.

            Examples:
              skep deploy              deploy the project in this directory
              skep deploy --dry-run    show what would change
              skep deploy -f compose.yaml -f prod.yaml --yes
              skep deploy --follow https://example.com/shop.git#main
            """) { files, variables, profiles, name, build, plan, yes, json, limit };
        var follow = new FollowOptions();
        foreach (var option in follow.All)
            command.Add(option);
        var edges = new EdgeStart(command);
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            var clock = Stopwatch.StartNew();
            var output = CommonOptions.TextOutput(arguments.GetValue(json));
            string[] options =
            [
                .. (arguments.GetValue(files) ?? []).SelectMany(file => new[] { "-f", file }), .. (arguments.GetValue(variables) ?? []).SelectMany(file => new[] { "--env-file", file }),
                .. (arguments.GetValue(profiles) ?? []).SelectMany(profile => new[] { "--profile", profile }), .. arguments.GetValue(name) is { } given ? new[] { "-p", given } : [],
            ];
            if (follow.All.Any(option => arguments.GetValue(option) is not null))
            {
                string[] each = [.. options, .. edges.Words(arguments), $"--timeout={arguments.GetValue(limit)}", $"--build={arguments.GetValue(build)}"];
                await follow.RunAsync(arguments, new(arguments.GetValue(host), arguments.GetValue(name), each, arguments.GetValue(plan), arguments.GetValue(yes), arguments.GetValue(json)), cancellation);
                return;
            }
            var project = await ComposeReader.ReadAsync(options, cancellation);
            if (project.Services.Count == 0)
                throw new CommandException("all services of this project have a profile. Select one with --profile");
            var sources = new ProjectSources(arguments.GetValue(files) ?? []);
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var store = new StoreService(api, arguments.GetValue(host), output.WriteLine);
            using var images = new BuiltImages(project, arguments.GetValue(build), store);
            // Building may take minutes.
            Refuse(Translation.Of(images.Project, new ComposeFiles(sources.Folder)), sources);
            await images.BuildAsync(options, sources.Folder, cancellation);
            var deployment = Translation.Of(images.Project, new ComposeFiles(sources.Folder));
            var cluster = new ClusterProject(api, project.Name);
            var changes = await cluster.PlanAsync(deployment, cancellation);
            Show(output, deployment, changes);
            edges.Show(output, arguments, changes);
            images.Show(output);
            if ((!changes.IsEmpty || images.AreMissing) && !arguments.GetValue(plan))
            {
                if (!arguments.GetValue(yes))
                    Confirm();
                foreach (var manager in changes.Managers)
                    await DrainedNodes.UseAgainAsync(api, manager.Id, cancellation);
                await edges.RunAsync(api, store, arguments, changes, output, cancellation);
                await images.PushAsync(output, cancellation);
                cluster.Store = await store.CredentialsAsync(cancellation);
                await new DeployRun(api, cluster, changes, TimeSpan.FromSeconds(arguments.GetValue(limit)), output.WriteLine).GoAsync(cancellation);
                await images.SweepAsync(output, cancellation);
                output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{project.Name} runs, after {clock.Elapsed.TotalSeconds:0} s"));
            }
            if (arguments.GetValue(plan))
                Confirmation.ReportDryRun();
            if (arguments.GetValue(json))
                Console.WriteLine(ToJson(deployment, changes).ToJsonString());
        }));
        return command;
    }

    private static void Refuse(Deployment deployment, ProjectSources sources)
    {
        var refusals = deployment.Findings.Where(finding => finding.IsRefusal).ToList();
        if (refusals.Count == 0)
            return;
        var texts = sources.ReadAll();
        throw new CommandException($"a cluster cannot run {deployment.Name} like this. {string.Join("; ", refusals.Select(refusal => $"{(SourcePlace.Of(texts, refusal.Place) is { } place ? $"{place}: " : "")}{refusal.Place}: {refusal.Text}"))}");
    }

    private static void Show(TextWriter output, Deployment deployment, DeployPlan plan)
    {
        foreach (var finding in deployment.Findings.Concat(plan.Findings))
            output.WriteLine($"note: {finding.Place}: {finding.Text}");
        if (plan.IsEmpty)
        {
            output.WriteLine($"{deployment.Name} is as the project wants it: nothing to do");
            return;
        }
        if (plan.Managers.Count > 0)
            output.WriteLine(
                $"use     {string.Join(", ", plan.Managers.Select(manager => manager.Hostname))}  (skep had drained "
                + "them; the project needs tasks on managers)");
        foreach (var step in plan.Services.Where(step => step.IsChange))
            output.WriteLine($"{(step.Present is null ? "create" : "update")}  {step.Wanted.Spec.Name}{(step.Node is { } node ? $"  on {node}, which {(step.Present is null ? "will have" : "has")} its data" : "")}{(step.KeepsTasks ? "  (its tasks go on)" : "")}{(step.HasPause ? "  (the old task ends before the new one starts)" : "")}");
        foreach (var step in plan.Services.Where(step => step.IsUnfinished))
            output.WriteLine($"wait    {step.Wanted.Spec.Name}  (unchanged, but not all its tasks are running)");
        foreach (var service in plan.Removed)
            output.WriteLine($"remove  {service.Spec.Name}");
    }

    /// <exception cref="CommandException">The user does not agree, or nobody can be asked.</exception>
    internal static void Confirm() => Agreement.Ask();

    private static JsonObject ToJson(Deployment deployment, DeployPlan plan) => new()
    {
        ["project"] = deployment.Name,
        ["startsEdges"] = plan.StartsEdges,
        ["services"] = new JsonArray([.. plan.Services.Select(step => (JsonNode)new JsonObject { ["name"] = step.Wanted.Spec.Name, ["change"] = step.Present is null ? "create" : step.IsChange ? "update" : "none" }),
            .. plan.Removed.Select(service => new JsonObject { ["name"] = service.Spec.Name, ["change"] = "remove" })]),
        ["notes"] = new JsonArray([.. deployment.Findings.Concat(plan.Findings).Select(finding => (JsonNode)new JsonObject { ["place"] = finding.Place, ["text"] = finding.Text })]),
    };
}
