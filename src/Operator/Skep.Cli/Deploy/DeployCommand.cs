using System.CommandLine;
using System.Diagnostics;
using Skep.Cli.Edge;
using Skep.Cli.Follow;
using Skep.Cli.Images;
using Skep.Cli.Projects;
using Skep.Client;
using Skep.Compose;
using Skep.Images;
using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Stacks.Engine;

namespace Skep.Cli.Deploy;

/// <summary>skep deploy reads a Compose project, builds its images, and hands it to the deployment engine.</summary>
internal sealed class DeployCommand
{
    private const int MaxKeptReleases = 100;

    private readonly Argument<string[]> _services = new("SERVICE")
    {
        Description = "Deploy only these services and what they depend on, and leave the others as they are",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string[]> _files =
        new("--file", "-f") { Description = "Compose file. Repeat it to merge several (default: as for docker compose)" };
    private readonly Option<string[]> _variables =
        new("--env-file") { Description = "File with environment variables (default: .env)" };
    private readonly Option<string[]> _profiles = new("--profile") { Description = "Also deploy the services of this profile" };
    private readonly Option<string?> _name = new(
        "--project-name", "-p")
    { Description = "Project name (default: the Compose file's name key, or its directory)" };
    private readonly Option<bool> _build = new("--build") { Description = "Also build images whose names refer to a registry" };
    private readonly Option<bool> _rebuild = new("--rebuild")
    {
        Description = "Build even if the sources are unchanged, with the newest base images and without the build cache",
    };

    private readonly Option<int?> _keep = new("--keep-releases")
    {
        Description =
            $"How many successful releases to keep for rollbacks. The cluster remembers it (default: {ReleaseHistory.DefaultKeep})",
        HelpName = "count",
    };

    private readonly ReleaseOptions _release = new("--plan");
    private readonly FollowOptions _follow = new();
    private readonly EdgeStart _edges;
    private readonly Command _command = new("deploy", """
        Deploy a Compose project as a new release. It shows the changes and asks for confirmation first. If a service
        does not become ready, the deployment is rolled back and the reason is printed.

        Examples:
          skep deploy              deploy the project in this directory
          skep deploy web          deploy only web and what it depends on
          skep deploy --dry-run    show what would change
          skep deploy -f compose.yaml -f prod.yaml --yes
          skep deploy --follow https://example.com/shop.git#main
        """);

    private DeployCommand()
    {
        _command.Add(_services);
        Option[] options = [_files, _variables, _profiles, _name, _build, _rebuild, .. _release.All, _keep, .. _follow.All];
        foreach (var option in options)
            _command.Add(option);
        _edges = new(_command);
    }

    public static Command Create(Option<string?> host)
    {
        var deploy = new DeployCommand();
        return deploy._command.Does(FailureJson.Around(
            deploy._release.Json, (arguments, cancellation) => deploy.RunAsync(arguments, arguments.GetValue(host), cancellation)));
    }

    /// <summary>Deploys the commit that is checked out in the current directory.</summary>
    /// <param name="words">The options of skep deploy that GitOps has stored.</param>
    public static Task<DeployPlan> DeployCommitAsync(
        IReadOnlyList<string> words, CheckedOutCommit commit, string? host, TextWriter output, CancellationToken cancellation)
    {
        var deploy = new DeployCommand();
        var arguments = deploy._command.Parse(words);
        return arguments.Errors is [var error, ..]
            ? throw new CommandException($"the stored options are invalid: {error.Message}")
            : deploy.DeployAsync(arguments, host, commit, output, cancellation);
    }

    /// <summary>The name of the project in the current directory.</summary>
    /// <inheritdoc cref="DeployCommitAsync"/>
    public static async Task<string> ProjectNameAsync(IReadOnlyList<string> words, CancellationToken cancellation)
    {
        var deploy = new DeployCommand();
        return (await ComposeReader.ReadAsync(deploy.ComposeOptions(deploy._command.Parse(words)), cancellation)).Name;
    }

    /// <summary>The project in the current directory, and what a deployment of it builds.</summary>
    /// <inheritdoc cref="DeployCommitAsync"/>
    public static async Task<(ComposeProject Compose, ProjectBuilds Builds)> ReadStoredAsync(
        IReadOnlyList<string> words, CancellationToken cancellation)
    {
        var deploy = new DeployCommand();
        return await deploy.ReadAsync(deploy._command.Parse(words), cancellation);
    }

    private async Task RunAsync(ParseResult arguments, string? host, CancellationToken cancellation)
    {
        var (isDryRun, isJson) = (_release.Confirmation.IsDryRun(arguments), arguments.GetValue(_release.Json));
        if (arguments.GetValue(_keep) is < 1 or > MaxKeptReleases)
            throw new CommandException($"{_keep.Name} must be from 1 to {MaxKeptReleases}");
        if (_follow.All.Any(option => arguments.GetValue(option) is not null))
        {
            var oneOff = arguments.GetValue(_release.Abandon) is [_, ..] ? _release.Abandon.Name
                : arguments.GetValue(_rebuild) ? _rebuild.Name
                : arguments.GetValue(_services) is [var service, ..] ? $"a service name ({service})"
                : null;
            if (oneOff is not null)
                throw new CommandException(
                    $"{oneOff} cannot be used with GitOps, where it would apply to every commit. Deploy that commit once by hand");
            string[] stored =
            [
                .. ComposeOptions(arguments), .. _edges.Words(
                    arguments), $"--timeout={arguments.GetValue(_release.Timeout)}", $"--build={arguments.GetValue(_build)}",
                .. arguments.GetValue(_keep) is { } keep ? [$"{_keep.Name}={keep}"] : Array.Empty<string>(),
            ];
            await _follow.RunAsync(arguments, new(host, arguments.GetValue(_name), stored, isDryRun,
                arguments.GetValue(_release.Confirmation.Yes), isJson), cancellation);
            return;
        }
        var plan = await DeployAsync(arguments, host, commit: null, CommonOptions.TextOutput(isJson), cancellation);
        if (isDryRun)
            Confirmation.ReportDryRun();
        if (isJson)
            Console.WriteLine(PlanJson.Of(plan).ToJsonString());
    }

    /// <param name="commit">Null unless GitOps deploys.</param>
    private async Task<DeployPlan> DeployAsync(
        ParseResult arguments, string? host, CheckedOutCommit? commit, TextWriter output, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        var (compose, builds) = await ReadAsync(arguments, cancellation);
        var (project, sources) = (compose.Project, compose.Sources);
        ComposeReader.PrintWarnings(compose);
        if (project.Services.Count == 0)
            throw new CommandException("the project has no services, or all have a profile. Add one, or select one with --profile");
        using var api = DockerApi.Connect(host);
        var store = new StoreService(api, host, output.WriteLine);
        using var images = new BuiltImages(compose, builds, store, output);
        var files = new ComposeFiles(sources.Folder, compose.Variables) { Decrypted = commit?.Decrypted ?? new HashSet<string>() };
        Deployment Selected(Deployment whole)
        {
            whole = whole with { Findings = [.. whole.Findings, .. builds.Notes] };
            return arguments.GetValue(_services) is [_, ..] selected ? PartialRelease.Select(whole, selected) : whole;
        }

        // Building may take minutes.
        var outline = Selected(Translation.OutlineOf(images.Project, files));
        if (outline.Findings.Any(finding => finding.IsRefusal))
            throw Refusal(outline.Name, outline.Findings, sources);
        // If the context's manager is down, this switches the context to another one, which the build needs too.
        await api.IsSkepAsync(cancellation);
        await ProjectContext.RequireAccessAsync(api, project.Name, cancellation);
        await images.BuildAsync(outline.Services, api, host, arguments.GetValue(_rebuild), cancellation);
        using var takeover = await TakeoverHook.FindAsync(api, host, outline, output, cancellation);
        var translator = new ProjectTranslator(api, store, files, output) { FindUnpushed = images.FindUnpushed, FromCompose = takeover.Data };
        var deployment = await translator.TranslateAsync(images.Project, Selected, cancellation);
        var inactive = await ComposeReader.InactiveServicesAsync(compose, cancellation);
        deployment = deployment with { Inactive = [.. inactive.SelectMany(key => Translation.NamesOf(project.Name, key))] };

        var printer = new PlanPrinter(output)
        {
            MoreLines = plan => [.. takeover.Lines(plan), .. _edges.Lines(arguments, plan), .. images.Lines(), .. translator.Lines(plan)],
        };
        var options = _release.Of(arguments) with
        {
            IsGitOps = commit is not null,
            Commit = commit?.Id ?? await Commit.OfAsync(sources.Folder, cancellation) ?? "",
            ReplacedNetworks = takeover.ReplacedNetworks,
            KeepReleases = arguments.GetValue(_keep),
            Approve = async (plan, cancellation) =>
            {
                await EdgeStart.CheckAsync(api, plan, cancellation);
                _release.Confirmation.Proceed(arguments, asks: !plan.IsEmpty || images.AreMissing);
                await images.PushAsync(cancellation);
                await translator.PrepareAsync(plan, cancellation);
                // Compose may have the ports that the reverse proxy needs.
                await takeover.StopAsync(plan, cancellation);
                await _edges.RunAsync(api, store, arguments, plan, output, cancellation);
            },
        };
        try
        {
            var engine = await ReleaseOptions.EngineOfAsync(api, store, printer, cancellation);
            var plan = await takeover.DuringAsync(() => engine.DeployAsync(deployment, options, cancellation));
            if (options.IsDryRun)
                await EdgeStart.CheckAsync(api, plan, cancellation);
            else if (!plan.IsEmpty)
            {
                await images.SweepAsync(cancellation);
                await translator.CleanUpAsync(plan, cancellation);
                await EdgeStart.ReportRoutesAsync(api, plan, output, cancellation);
                printer.Report(FormattableString.Invariant(
                    $"Deployed {plan.Project} as release {plan.Number} in {clock.Elapsed.TotalSeconds:0} s"));
            }
            return plan;
        }
        catch (DeployRefusedException e)
        {
            throw Refusal(project.Name, e.Plan.Findings, sources);
        }
    }

    private async Task<(ComposeProject Compose, ProjectBuilds Builds)> ReadAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var compose = await ComposeReader.LoadAsync(ComposeOptions(arguments), arguments.GetValue(_services) ?? [], cancellation);
        return (compose, new(compose.Project, arguments.GetValue(_build)));
    }

    /// <summary>The options of docker compose that choose files, profiles and variables.</summary>
    private string[] ComposeOptions(ParseResult arguments)
    {
        IEnumerable<string> Each(string name, Option<string[]> option) =>
            (arguments.GetValue(option) ?? []).SelectMany(value => new[] { name, value });
        string[] name = arguments.GetValue(_name) is { } given ? ["-p", given] : [];
        return [.. Each("-f", _files), .. Each("--env-file", _variables), .. Each("--profile", _profiles), .. name];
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
