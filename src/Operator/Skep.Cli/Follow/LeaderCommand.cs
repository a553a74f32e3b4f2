using System.CommandLine;
using Skep.Operations.GitOps;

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
            var settings = Console.IsInputRedirected ? await Console.In.ReadToEndAsync(cancellation) : "";
            if (arguments.GetValue(commit) is not { } wanted)
            {
                Console.WriteLine(await CommitDeployment.HeadAsync(settings, cancellation));
                return;
            }
            var (state, outcome) = await CommitDeployment.RunAsync(new() { Errors = Console.Error }, settings, wanted, cancellation);
            Console.WriteLine($"{state}\n{outcome}");
        });
    }
}
