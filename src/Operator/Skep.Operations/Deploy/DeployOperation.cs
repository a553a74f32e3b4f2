using Skep.Client;
using Skep.Compose;
using Skep.Images;
using Skep.Operations.Addons;
using Skep.Operations.Builds;
using Skep.Operations.Containers;
using Skep.Operations.Projects;
using Skep.Operations.Sources;
using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;
using Skep.Stacks.Takeover;

namespace Skep.Operations.Deploy;

/// <summary>Reads a Compose project, builds its images, and hands it to the deployment engine.</summary>
public static class DeployOperation
{
    /// <returns>The plan that was carried out, or in a dry run would be.</returns>
    /// <exception cref="DeployFailedException">It has failed after its first write.</exception>
    public static async Task<DeployPlan> RunAsync(OperationContext context, DeployRequest request, CancellationToken cancellation)
    {
        var (began, authority) = (context.Clock.GetTimestamp(), request.Authority.Resolve());
        var (compose, builds) = await ReadAsync(request, cancellation);
        var (project, sources) = (compose.Project, compose.Sources);
        compose.ReportWarnings(context);
        if (project.Services.Count == 0)
            throw new CommandException(
                "the project has no services, or all have a profile. Add a service, or select a profile with --profile");

        using var api = context.Connect();
        var registry = new StoreService(api, context.Host, context.Report) { PrefersManager = true };
        await using var images = new BuiltImages(compose, builds, registry, context);
        var files = new ComposeFiles(sources.Folder,
            compose.Variables)
        { Decrypted = request.Commit?.Decrypted ?? new HashSet<string>() };
        Deployment Selected(Deployment whole)
        {
            whole = whole with { Findings = [.. whole.Findings, .. builds.Notes] };
            return request.Services.Count > 0 ? PartialRelease.Select(whole, request.Services) : whole;
        }

        // Building may take minutes, so all that needs no image is checked before.
        var outline = Selected(Translation.OutlineOf(images.Project, files));
        if (outline.Findings.Any(finding => finding.IsRefusal))
            throw Refusal(outline.Name, outline.Findings, sources);
        // If the context's manager is down, this request switches the context to another one, which the build needs too.
        await api.PinVersionAsync(cancellation);
        await ProjectContext.RequireAccessAsync(api, project.Name, cancellation);
        await images.BuildAsync(outline.Services, api, context.Host, request.Rebuilds, cancellation);

        using var engines = new NodeEngines(context, api);
        var records = await ProjectRecords.ReadAsync(api, project.Name, cancellation);
        var takeover = await ComposeTakeover.FindAsync(
            new(api, context.Clock, new LineProgress(context.Report)), engines, outline, records, cancellation);
        var translator = new ProjectTranslator(api, registry, files, context.Output)
        {
            Records = records,
            FindUnpushed = images.FindUnpushed,
            FromCompose = takeover.Plan.Data,
        };
        var deployment = await context.NewStatusLine()
            .DuringAsync(translator.TranslateAsync(images.Project, Selected, cancellation), () => "reading the images");
        var inactive = await ComposeReader.InactiveServicesAsync(compose, cancellation);
        deployment = deployment with { Inactive = [.. inactive.SelectMany(key => Translation.NamesOf(project.Name, key))] };

        var proxy = new ProxyStart(context, api, authority);
        var options = request.Options with
        {
            IsGitOps = request.Commit is not null,
            Commit = request.Commit?.Id ?? await Commit.OfAsync(sources.Folder, cancellation) ?? "",
            Volumes = await Data.VolumeSession.AccessAsync(context, api, request.Options, cancellation),
            ReplacedNetworks = takeover.Plan.ReplacedNetworks,
            IsTakeover = !takeover.Plan.IsDeployed && takeover.Plan.Nodes.Count > 0,
            // Compose may have the ports that the reverse proxy needs.
            Preparations = [images, translator, takeover, proxy],
            Approve = (plan, _) => Task.FromResult(context.Proceed(isDryRun: false, asks: !plan.IsEmpty || images.AreMissing)),
        };
        try
        {
            var printer = new PlanPrinter(context);
            var engine = await ProjectContext.EngineOfAsync(context, api, printer, cancellation);
            var plan = takeover.Finish(await engine.DeployAsync(deployment, options, cancellation));
            if (plan.IsEmpty && options is { IsDryRun: false, IsGitOps: false } && PlanText.WhyNotRunning(plan) is { } reason)
                throw new CommandException(reason);
            if (options.IsDryRun || plan.IsEmpty)
                return plan;
            await images.SweepAsync(cancellation);
            await translator.CleanUpAsync(plan, cancellation);
            await proxy.ReportRoutesAsync(plan, cancellation);
            await new PublishedPorts(context, api).ReportAsync(plan, cancellation);
            await FirstBackups.ReportAsync(context, api, plan, cancellation);
            printer.Report(FormattableString.Invariant(
                $"Deployed {plan.Project} as release {plan.Number} in {context.Clock.GetElapsedTime(began).TotalSeconds:0} s"));
            return plan;
        }
        catch (DeployRefusedException e)
        {
            throw Refusal(project.Name, e.Plan.Findings, sources);
        }
    }

    /// <summary>The project, and what a deployment of it builds.</summary>
    internal static async Task<(ComposeProject Compose, ProjectBuilds Builds)> ReadAsync(DeployRequest request,
        CancellationToken cancellation)
    {
        var compose = await ComposeReader.LoadAsync(request.Project.Arguments, request.Services, cancellation);
        return (compose, new(compose.Project, request.BuildsAll));
    }

    private static CommandException Refusal(string project, IEnumerable<Finding> findings, ProjectSources sources)
    {
        var texts = sources.ReadAll();
        var refusals = findings.Where(finding => finding.IsRefusal)
            .Select(refusal =>
                $"{(SourcePlace.Of(texts, refusal.Place) is { } line ? $"{line}: " : "")}{refusal.Place}: {refusal.Text}");
        return new($"cannot deploy {project}. {string.Join("; ", refusals)}");
    }
}
