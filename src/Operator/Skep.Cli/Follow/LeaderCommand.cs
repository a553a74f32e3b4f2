using System.CommandLine;
using System.Text.Json;
using Skep.Cli.Deploy;
using Skep.Client;
using static Skep.Wire.FollowedRepository;

namespace Skep.Cli.Follow;

/// <summary>skep follow, which the leader runs with a repository's settings on standard input. It fails only where another try may help.</summary>
internal static class LeaderCommand
{
    private const int TimeoutHours = 2;

    public static Command Create()
    {
        var commit = new Argument<string?>("COMMIT")
        {
            Description = "Commit to deploy. Without it, print the head of the branch",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return new Command("follow",
            "Check or deploy a Git repository. The leader runs this; use skep deploy --follow instead.")
        { Arguments = { commit }, Hidden = true }.Does(async (arguments, cancellation) =>
        {
            var settings = Read(Console.IsInputRedirected ? await Console.In.ReadToEndAsync(cancellation) : "") ?? throw new CommandException(
                "invalid settings on stdin. To set up GitOps: skep deploy --follow URL");
            using var checkout = new Checkout(settings);
            if (arguments.GetValue(commit) is not { } wanted)
            {
                Console.WriteLine(await checkout.HeadAsync(cancellation));
                return;
            }
            await checkout.FetchAsync(wanted, cancellation);
            // A manager that is starting is not the fault of the commit.
            using (var api = DockerApi.Connect(host: null))
                await api.GetAsync("/swarm", cancellation);
            await ForgeStatus.TellAsync(settings, wanted, Deploying, cancellation);
            var (state, why) = await DeployAsync(checkout, wanted, cancellation);
            Console.WriteLine($"{state}\n{why}{(await ForgeStatus.TellAsync(settings, wanted, state, cancellation) is { } untold ? $"; {untold}" : "")}");
        });
    }

    private static FollowSettings? Read(string text)
    {
        try
        {
            return JsonSerializer.Deserialize(text, FollowJson.Default.FollowSettings) is { Url: not null, Branch: not null, Arguments: not null } settings ? settings : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static async Task<(string State, string Why)> DeployAsync(Checkout checkout, string commit, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(TimeSpan.FromHours(TimeoutHours));
        try
        {
            var plan = await checkout.DeployAsync(commit, "--yes", host: null, TextWriter.Null, timeout.Token);
            var changes = plan.Services.Where(step => step.IsChange).Select(step => $"{step.Name} {PlanJson.ChangeOf(step)}d")
                .Concat(plan.Removed.Select(service => $"{service.Spec.Name} removed"));
            return (Deployed, string.Join(", ", changes.DefaultIfEmpty("nothing changed")));
        }
        catch (Exception e) when (e is CommandException or InvalidDataException or IOException or UnauthorizedAccessException && !cancellation.IsCancellationRequested)
        {
            return (Failed, e.Message.ReplaceLineEndings(" "));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (Failed, $"timed out after {TimeoutHours} hours");
        }
    }
}
