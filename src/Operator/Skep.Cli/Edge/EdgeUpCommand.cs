using System.CommandLine;
using Skep.Cli.Deploy;
using Skep.Cli.Images;
using Skep.Edge;
using Skep.Operations.Addons;

namespace Skep.Cli.Edge;

/// <summary>skep edge up deploys the reverse proxy. Options that are left out keep their values.</summary>
internal static class EdgeUpCommand
{
    public static Command Create()
    {
        var image = new Option<string?>("--image") { Description = SystemImageCommand.ImageOption };
        var socket =
            new Option<string?>(
                "--docker-socket")
            { Description = $"Path of the Docker socket on the managers (default: {EdgeOptions.DefaultSocket})" };
        var constraints = new Option<string[]>("--constraint")
        {
            Description = "Run only on nodes that match, such as node.labels.edge==true. Pass '' for all nodes (default: all)",
        };
        var (authority, dryRun, json) = (new AuthorityOptions(), CommonOptions.DryRun(), CommonOptions.Json());
        var (account, proxy) = (new ExternalAccountOptions(), new ProxyOptions());
        AddonRequest RequestOf(ParseResult arguments, string folder) => proxy.Of(arguments) with
        {
            Image = arguments.GetValue(image),
            Authority = authority.Of(arguments),
            Account = account.Of(arguments, folder),
            Socket = arguments.GetValue(socket),
            Constraints = arguments.IsGiven(constraints) ? [.. arguments.GetValue(constraints)!.Where(text => text.Length > 0)] : null,
        };
        var command = new AddonCommand("up", """
            Start, reconfigure or upgrade the reverse proxy, and wait until it runs. Options that you leave out keep their
            values, except --image: without it, the proxy is upgraded to this skep's version. By running it, you accept
            the CA's terms of service.
            """, RequestOf)
        { image, authority.Directory, authority.IsStaging, authority.Email, account.KeyId, account.KeyFile, constraints, socket, dryRun, json };
        proxy.AddTo(command);
        return command.Starts(plans => Json.Array(plans.Select(plan => PlanJson.Of(plan))));
    }
}
