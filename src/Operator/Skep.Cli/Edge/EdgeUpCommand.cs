using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Deploy;
using Skep.Cli.Images;
using Skep.Client;
using Skep.Client.View;
using Skep.Edge;
using Skep.Edge.Certificates;
using Skep.Images;
using Skep.Routes;
using Skep.Volumes.Storage;

namespace Skep.Cli.Edge;

/// <summary>skep edge up deploys the reverse proxy. Options that are left out keep their values.</summary>
internal static class EdgeUpCommand
{
    public static Command Create(Option<string?> host)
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
        var command = new Command("up", """
            Start, reconfigure or upgrade the reverse proxy, and wait until it runs. Options that you leave out keep their
            values, except --image: without it, the proxy is upgraded to this skep's version. By running it, you accept
            the CA's terms of service.
            """) { image, authority.Directory, authority.IsStaging, authority.Email, account.KeyId, account.KeyFile, constraints, socket, dryRun, json };
        proxy.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var (given, isDryRun, output) =
                (authority.Of(arguments), arguments.GetValue(dryRun), CommonOptions.TextOutput(arguments.GetValue(json)));
            using var api = DockerApi.Connect(arguments.GetValue(host));
            using var cluster = DockerApi.Connect(arguments.GetValue(host), leavesNamespace: true);
            var edges = new EdgeStack(api, cluster);
            if (arguments.GetValue(image) is null)
                await Hosts.AddonRun.RefuseDowngradeAsync(api, Skep.Hosts.Addons.Addon.Edge, cancellation);
            var former = await edges.OptionsAsync(cancellation);
            var directory = (arguments.IsGiven(authority.Directory) || arguments.IsGiven(authority.IsStaging) ? given : former.Authority).Directory;
            var isSameCa = directory == former.Authority.Directory;
            var options = new EdgeOptions
            {
                Authority = new(directory, (arguments.IsGiven(authority.Email) ? given : former.Authority).Email) { Account = account.Of(arguments) },
                StoredAccount = isSameCa ? former.StoredAccount : null,
                // A colleague's machine may not trust a private CA.
                Roots = CertificateBundle.Merge(isSameCa && former.Authority.IsCustom ? former.Roots : null, TrustedAuthorities.Read()),
                Socket = arguments.GetValue(socket) ?? former.Socket,
                Settings = proxy.Of(arguments, former.Settings),
                Constraints = arguments.IsGiven(constraints)
                    ? [.. arguments.GetValue(constraints)!.Where(text => text.Length > 0)]
                    : former.Constraints,
            };
            if (arguments.IsGiven(authority.Directory) && directory != Authority.Inside && options is { Authority.Account: null, StoredAccount: null })
                await ExternalAccount.RequireIfNeededAsync(directory, cancellation);
            var store = new StoreService(cluster, arguments.GetValue(host), output.WriteLine);
            var program = await store.EnsureImageAsync(arguments.GetValue(image), cancellation, isDryRun);
            var plans = await edges.UpAsync(program, options, isDryRun, output.WriteLine, cancellation);
            if (!isDryRun && (options.Authority != former.Authority || options.Roots != former.Roots))
                await new OperatorCertificates(api).RetryAllAsync(cancellation);
            if (options.Settings.DefaultCertificate is { } fallback && !await HasCertificateAsync(api, fallback, cancellation))
                output.WriteLine($"warning: {fallback} has no certificate yet, so the default certificate is still self-signed");
            if (isDryRun)
                Confirmation.ReportDryRun();
            else
                output.WriteLine(
                    $"The reverse proxy runs on {(options.Constraints.Count > 0 ? "the matching nodes" : "every node")}. Point your DNS records at them. See: skep edge routes");
            if (arguments.GetValue(json))
                Console.WriteLine(new JsonArray([.. plans.Select(plan => PlanJson.Of(plan))]).ToJsonString());
        });
    }

    private static async Task<bool> HasCertificateAsync(DockerApi api, string host, CancellationToken cancellation)
    {
        var configs = await StockAddresses.ConfigsAsync(api, cancellation);
        var certificates = configs.Select(config => KeptCertificate.Read(config.Spec.Labels)).OfType<KeptCertificate>();
        return new CertificateTable<KeptCertificate>(certificates).Find(host, DateTimeOffset.UtcNow) is not null;
    }
}
