using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Deploy;
using Skep.Client;
using Skep.Operations.Deploy;
using Skep.Operations.GitOps;
using static Skep.Wire.FollowedRepository;

namespace Skep.Cli.Follow;

/// <summary>skep deploy --follow hands a repository to the managers, and waits for its first commit.</summary>
internal sealed class FollowOptions
{
    private readonly Option<string?> _follow = new("--follow") { Description = "GitOps: have the cluster deploy this branch now and on every push. File options then refer to the repository", HelpName = "url#branch" };
    private readonly Option<string?> _unfollow = new("--unfollow") { Description = "Stop deploying this project from Git. Its services keep running", HelpName = "name" };
    private readonly Option<string?> _pause = new("--pause")
    {
        Description = "Deploy no commits of this GitOps project until --resume",
        HelpName = "name",
    };

    private readonly Option<string?> _resume = new("--resume")
    {
        Description = "Deploy new commits of this GitOps project again, after --pause",
        HelpName = "name",
    };

    private readonly Option<string?> _every = new("--every") { Description = "With --follow: how often to check for new commits (default: 15s)", HelpName = CommonOptions.DurationValue };
    private readonly Option<string?> _token = new("--token-file") { Description = "With --follow: file with the access token of a private repository", HelpName = "file" };
    private readonly Option<string?> _sopsKey = new("--sops-key") { Description = "With --follow: age key that decrypts sops-encrypted files", HelpName = "file" };
    private readonly Option<string?> _forge = new Option<string?>("--forge") { Description = "With --follow: report commit statuses to this kind of Git host", HelpName = string.Join('|', ForgeStatus.Kinds) }.AcceptOnlyFromAmong(ForgeStatus.Kinds);

    private readonly Option<string?> _forgeUrl = new("--forge-url")
    {
        Description = "With --forge: the URL of a GitLab that is served under a path, such as https://example.com/gitlab",
        HelpName = "url",
    };

    public IEnumerable<Option<string?>> All => [_follow, _unfollow, _pause, _resume, _every, _token, _sopsKey, _forge, _forgeUrl];

    public static JsonNode ToJson(Wire.FollowedRepository followed) => new JsonObject
    {
        ["name"] = followed.Name,
        ["address"] = followed[AddressLabel],
        ["commit"] = followed[CommitLabel],
        ["state"] = followed.State,
        ["paused"] = followed.IsPaused,
        ["why"] = followed.Outcome,
        ["fault"] = followed[FaultLabel],
    };

    public async Task RunAsync(ParseResult arguments, DeployRequest deploy, CancellationToken cancellation)
    {
        var actions = new[] { _follow, _unfollow, _pause, _resume }.Where(option => arguments.GetValue(option) is not null).ToList();
        if (actions.Count > 1)
            throw new CommandException($"{actions[0].Name} cannot be used with {actions[1].Name}");
        if (actions is [var action] && action != _follow)
        {
            var change = action == _unfollow ? FollowChange.Unfollow : action == _pause ? FollowChange.Pause : FollowChange.Resume;
            await FollowedRepositories.ChangeAsync(arguments.Context(), arguments.GetValue(action)!, change, arguments.IsDryRun(),
                cancellation);
            return;
        }
        var result = await FollowOperation.RunAsync(arguments.Context(), RequestOf(arguments, deploy), cancellation);
        arguments.PrintJson(() => result.Repository is { } followed ? ToJson(followed) : PlanJson.Of(result.Preview!));
    }

    private FollowRequest RequestOf(ParseResult arguments, DeployRequest deploy)
    {
        var parts = arguments.GetValue(_follow) is [not '#', ..] given ? given.Split('#', 2) : throw new CommandException(
            "specify the repository, such as: --follow https://example.com/app.git#main");
        var every = arguments.GetValue(_every) ?? "15s";
        if (!Durations.TryParse(every, out var interval) || interval.TotalSeconds is < 1 or > 86_400)
            throw new CommandException($"invalid duration '{every}' for --every: use a value from 1s to 1d, such as 90s or 5m");
        string? Read(Option<string?> option) => arguments.GetValue(option) is { } file ? TextFile.Read(file).Trim() : null;
        return new(parts[0], parts.ElementAtOrDefault(1) ?? "", interval, deploy)
        {
            Token = Read(_token),
            SopsKey = Read(_sopsKey),
            Forge = arguments.GetValue(_forge),
            ForgeUrl = arguments.GetValue(_forgeUrl),
            IsConfirmed = arguments.IsConfirmed(),
        };
    }
}
