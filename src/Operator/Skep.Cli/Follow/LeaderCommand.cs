using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Client;
using static Skep.Wire.FollowedRepository;

namespace Skep.Cli.Follow;

/// <summary>skep follow, which the leader runs with a repository's settings on standard input. It fails only where another try may help.</summary>
internal static class LeaderCommand
{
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
        try
        {
            var result = JsonNode.Parse((await checkout.DeployAsync(commit, ["--yes", "--json"], cancellation)).TrimEnd().Split('\n')[^1])!;
            var changes = result["services"]!.AsArray().Where(service => (string?)service!["change"] != "none").Select(service => $"{service!["name"]} {service["change"]}d");
            return (Deployed, string.Join(", ", changes.DefaultIfEmpty("nothing changed")));
        }
        catch (CommandException e)
        {
            return (Failed, e.Message);
        }
    }
}
