using System.CommandLine;
using Skep.Cli.Edge;
using Skep.Cli.Follow;
using Skep.Client;
using Skep.Operations.Deploy;
using Skep.Planning.Releases;

namespace Skep.Cli.Deploy;

/// <summary>skep deploy deploys a Compose project, or hands its repository to GitOps.</summary>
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
    private readonly AuthorityOptions _authority = new();
    private readonly Command _command = new("deploy", """
        Deploy a Compose project as a new release. It shows the changes and asks for confirmation first. If a service
        does not become ready or a route breaks, the deployment is rolled back and the reason is printed.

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
        foreach (var option in (Option[])[_authority.Directory, _authority.IsStaging, _authority.Email])
        {
            option.Description += ". Used only if this deployment starts the reverse proxy";
            _command.Add(option);
        }
    }

    public static Command Create()
    {
        var deploy = new DeployCommand();
        return deploy._command.Does(FailureJson.Around(deploy._release.Json, deploy.RunAsync));
    }

    private async Task RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var request = RequestOf(arguments);
        if (!_follow.All.Any(option => arguments.GetValue(option) is not null))
        {
            var plan = await DeployOperation.RunAsync(arguments.Context(), request, cancellation);
            arguments.Finish(() => PlanJson.Of(plan));
            return;
        }
        var oneOff = request.Options.AbandonedVolumes.Count > 0 ? _release.Abandon.Name
            : request.Rebuilds ? _rebuild.Name
            : request.Services is [var service, ..] ? $"a service name ({service})"
            : null;
        if (oneOff is not null)
            throw new CommandException(
                $"{oneOff} cannot be used with GitOps, where it would apply to every commit. Deploy that commit once by hand");
        await _follow.RunAsync(arguments, request, cancellation);
    }

    private DeployRequest RequestOf(ParseResult arguments) => arguments.GetValue(_keep) is < 1 or > MaxKeptReleases
        ? throw new CommandException($"{_keep.Name} must be from 1 to {MaxKeptReleases}")
        : new()
        {
            Project = new()
            {
                Name = arguments.GetValue(_name),
                Files = arguments.GetValue(_files) ?? [],
                EnvFiles = arguments.GetValue(_variables) ?? [],
                Profiles = arguments.GetValue(_profiles) ?? [],
            },
            Services = arguments.GetValue(_services) ?? [],
            BuildsAll = arguments.GetValue(_build),
            Rebuilds = arguments.GetValue(_rebuild),
            Authority = _authority.Of(arguments),
            Options = _release.Of(arguments) with { KeepReleases = arguments.GetValue(_keep) },
        };
}
