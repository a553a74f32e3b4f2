using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Cli.Automation;
using Skep.Cli.Deploy;
using Skep.Client;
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

    public static async Task<IReadOnlyList<Wire.FollowedRepository>> ListAsync(DockerApi api, CancellationToken cancellation) =>
        [.. (await api.Secrets.ListAsync(cancellation, Filter.Label(AddressLabel)))
            .Select(secret => Of(new() { Name = secret.Spec.Name, Labels = { secret.Spec.Labels ?? [] } }))
            .OfType<Wire.FollowedRepository>()];

    /// <summary>The repositories, compared with what their projects run now.</summary>
    public static async Task<IReadOnlyList<Wire.FollowedRepository>> ObserveAsync(
        DockerApi api, IReadOnlyList<Types.Service> services, CancellationToken cancellation)
    {
        // An admin also sees the objects of namespaces, whose names have a suffix.
        static IEnumerable<Dictionary<string, string>?> LabelsOf(IEnumerable<Types.AnnotatedSpec> specs) =>
            specs.Where(spec => Wire.FullName.NamespaceOf(spec.Name).Length == 0).Select(spec => spec.Labels);

        var stacks = LabelsOf(services.Select(service => service.Spec))
            .Select(labels => labels?.GetValueOrDefault(Docker.DockerLabels.Stack));
        List<Wire.FollowedRepository> observed = [];
        foreach (var followed in await ListAsync(api, cancellation))
        {
            var records = await api.Configs.ListAsync(cancellation, Filter.Label(Docker.RecordLabels.Project, followed.Project));
            observed.Add(followed.Observe(stacks.Contains(followed.Project), LabelsOf(records.Select(config => config.Spec))));
        }
        return observed;
    }

    public static Task PauseAsync(DockerApi api, string name, bool isPaused, CancellationToken cancellation) =>
        api.Secrets.UpdateAsync($"{Prefix}{name}", spec =>
        {
            if (isPaused)
                spec.Labels![PausedLabel] = "true";
            else
                spec.Labels!.Remove(PausedLabel);
        }, cancellation);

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

    public async Task RunAsync(ParseResult arguments, DeployWishes wishes, CancellationToken cancellation)
    {
        using var api = DockerApi.Connect(wishes.Host);
        // Stock managers keep the repositories, and the next adoption would deploy them again.
        if (arguments.GetValue(_unfollow) is null && arguments.GetValue(_pause) is null)
            await SkepManagers.RequireAsync(api, cancellation);
        var (all, output) = (await ListAsync(api, cancellation), CommonOptions.TextOutput(wishes.IsJson));
        var actions = new[] { _follow, _unfollow, _pause, _resume }.Where(option => arguments.GetValue(option) is not null).ToList();
        if (actions.Count > 1)
            throw new CommandException($"{actions[0].Name} cannot be used with {actions[1].Name}");
        if (actions is [var action] && action != _follow)
        {
            var named = all.FirstOrDefault(other => other.Name == arguments.GetValue(action))
                ?? throw new CommandException($"no GitOps project is named '{arguments.GetValue(action)}'. See: skep status");
            output.WriteLine(await ChangeAsync(api, action, named.Name, wishes.IsPlan, cancellation));
            return;
        }
        var (settings, seconds) = (SettingsOf(arguments, wishes), SecondsOf(arguments.GetValue(_every) ?? "15s"));
        var (name, address) = (wishes.Name ?? settings.Folder, $"{settings.Url}#{settings.Branch}".TrimEnd('#'));
        var present = all.FirstOrDefault(other => other.Name == name);
        if (present is not null && present[AddressLabel].Split('#')[0] != settings.Url)
            throw new CommandException(
                $"{name} is already deployed from {present[AddressLabel]}. Choose another name with -p, or first run: "
                + $"skep deploy --unfollow {name}");
        string? found = null;
        try
        {
            found = await CheckAsync(settings, wishes, output, cancellation);
        }
        catch (CommandException e) when (wishes is { IsAgreed: true, IsPlan: false }
            && (present is null || (present[AddressLabel] == address && e is not NoComposeFileException)))
        {
            // Only the managers need to reach the repository, and no working source is replaced. They report what is wrong.
        }
        var project = found ?? present?.Project ?? name;
        if (all.FirstOrDefault(other => other.Name != name && other.Project == project) is { } owner)
            throw new CommandException(
                $"the project {project} is already deployed from {owner[AddressLabel]}. Choose another project name with -p");
        if (present?[ProjectLabel] is { Length: > 0 } former && former != project)
        {
            throw new CommandException(
                $"{name} deploys the project {former}, not {project}. To deploy both, name this one with -p. "
                + $"To replace it, first run: skep deploy --unfollow {name}");
        }
        if (present is not null && present[AddressLabel] != address)
            output.WriteLine($"This replaces {present[AddressLabel]} as the source of {project}.");
        if (wishes.IsPlan)
            return;
        output.WriteLine($"Anyone who can push to {address} will be able to run anything on this cluster.");
        if (!wishes.IsAgreed)
            Agreement.Ask();
        var hook = RandomNumberGenerator.GetHexString(32, lowercase: true);
        var secret = new Types.SecretSpec
        {
            Name = Prefix + name,
            Labels = new() { [AddressLabel] = address, [EveryLabel] = $"{seconds}", [HookLabel] = present?[HookLabel] ?? HashOf(hook), [CalledLabel] = Retry },
            Data = JsonSerializer.SerializeToUtf8Bytes(settings, FollowJson.Default.FollowSettings),
        };
        // A guess is not recorded. The first deployment records the project.
        if ((found ?? present?[ProjectLabel]) is { Length: > 0 } known)
            secret.Labels[ProjectLabel] = known;
        await (present is null
            ? api.Secrets.CreateAsync(secret, cancellation)
            : api.Secrets.UpdateAsync(secret.Name, spec => (spec.Labels, spec.Data) = (secret.Labels, secret.Data), cancellation));
        if (present is null)
            output.WriteLine($"Webhook, on managers that run with --hook-addr: POST /follow/{hook}");
        var result = await WaitAsync(api, name, output, cancellation);
        if (wishes.IsJson)
            Console.WriteLine(ToJson(result).ToJsonString());
    }

    /// <returns>What was done, or in a dry run would be.</returns>
    private async Task<string> ChangeAsync(DockerApi api, Option action, string name, bool isDryRun, CancellationToken cancellation)
    {
        var subject = $"{name} {(isDryRun ? "would be" : "is")}";
        if (action == _unfollow)
        {
            if (!isDryRun)
                await api.Secrets.DeleteAsync($"{Prefix}{name}", cancellation);
            return $"{subject} no longer deployed from Git. Its services keep running.";
        }
        if (!isDryRun)
            await PauseAsync(api, name, isPaused: action == _pause, cancellation);
        return action == _pause
            ? $"{subject} paused. To deploy new commits again: skep deploy --resume {name}"
            : $"{subject} resumed. If the branch has new commits, its head is deployed.";
    }

    private static long SecondsOf(string text) =>
        Durations.TryParse(text, out var interval) && interval.TotalSeconds is >= 1 and <= 86_400
            ? (long)interval.TotalSeconds
            : throw new CommandException($"invalid duration '{text}' for --every: use a value from 1s to 1d, such as 90s or 5m");

    /// <summary>Shows the plan for the branch's head, unless the user has agreed already.</summary>
    /// <returns>The project's name.</returns>
    private static async Task<string> CheckAsync(
        FollowSettings settings, DeployWishes wishes, TextWriter output, CancellationToken cancellation)
    {
        using var checkout = new Checkout(settings) { IsPreview = true };
        await checkout.FetchAsync(await checkout.Git.HeadAsync(cancellation), cancellation);
        var compose = await checkout.ReadAsync(cancellation);
        if (wishes is { IsAgreed: true, IsPlan: false })
            return compose.Project.Name;
        var plan = await checkout.DeployAsync("--dry-run", wishes.Host, output, cancellation);
        if (wishes is { IsPlan: true, IsJson: true })
            Console.WriteLine(PlanJson.Of(plan).ToJsonString());
        return plan.Project;
    }

    private static async Task<Wire.FollowedRepository> WaitAsync(DockerApi api, string name, TextWriter output, CancellationToken cancellation)
    {
        for (var (told, seconds) = ("", 0); ; seconds++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), cancellation);
            var followed = (await ListAsync(api, cancellation)).FirstOrDefault(other => other.Name == name) ?? throw new CommandException(
                $"{name} is no longer deployed from Git");
            if (followed[FaultLabel].Length > 0 || followed[StateLabel] == Failed)
                throw new CommandException(
                    $"{followed.Describe()}. The managers keep polling the repository. To stop that: skep deploy "
                    + $"--unfollow {name}");
            if (followed.Describe() != told)
                output.WriteLine(told = followed.Describe());
            if (followed[StateLabel] == Deployed)
                return followed;
            if (SkepManagers.ArePaused(await api.Swarm.GetAsync(cancellation)))
                throw new CommandException(PauseCommands.Paused);
            if (followed[StateLabel].Length == 0 && seconds > 120)
                throw new CommandException(
                    "the leader has not checked the repository yet: it is busy with other deployments, or older than "
                    + "this skep. See: skep status");
        }
    }

    private FollowSettings SettingsOf(ParseResult arguments, DeployWishes wishes)
    {
        var parts = arguments.GetValue(_follow) is [not '#', ..] given ? given.Split('#', 2) : throw new CommandException(
            "specify the repository, such as: --follow https://example.com/app.git#main");
        var isHttp = Uri.TryCreate(parts[0], UriKind.Absolute, out var url) && url.Scheme is "http" or "https";
        if (isHttp && url!.UserInfo.Length > 0)
            throw new CommandException(
                "the repository's URL is visible to all users. Remove the credentials from it, and pass TOKEN or "
                + "USER:TOKEN with --token-file");
        var (token, key) = (Read(_token), Read(_sopsKey));
        if (token is not null && (token.Length == 0 || token.Any(letter => letter is <= ' ' or > '~')))
            throw new CommandException("the --token-file must contain one line: TOKEN or USER:TOKEN");
        if (arguments.GetValue(_forge) is not null && (token is null || !isHttp))
            throw new CommandException("--forge needs an https repository URL and --token-file");
        var forgeUrl = arguments.GetValue(_forgeUrl)?.TrimEnd('/');
        if (forgeUrl is not null && (arguments.GetValue(_forge) is null || !Uri.IsWellFormedUriString(forgeUrl, UriKind.Absolute)
            || !parts[0].StartsWith($"{forgeUrl}/", StringComparison.Ordinal)))
            throw new CommandException("--forge-url needs --forge, and must be the beginning of the repository's URL");
        var address = Directory.Exists(parts[0]) ? Path.GetFullPath(parts[0]) : parts[0];
        return new(address, parts.ElementAtOrDefault(1) ?? "", wishes.Arguments, token, key, arguments.GetValue(_forge))
        {
            ForgeUrl = forgeUrl,
            Version = 1,
        };

        string? Read(Option<string?> option) => arguments.GetValue(option) is { } file ? TextFile.Read(file).Trim() : null;
    }
}

/// <summary>What the other options of skep deploy say.</summary>
/// <param name="Arguments">Those that each commit is deployed with.</param>
internal sealed record DeployWishes(string? Host, string? Name, IReadOnlyList<string> Arguments, bool IsPlan, bool IsAgreed, bool IsJson);
