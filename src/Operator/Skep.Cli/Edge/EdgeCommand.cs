using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Client.View;
using Skep.Edge;
using Skep.Hosts.Addons;
using Skep.Operations.Addons;
using Skep.Work;

namespace Skep.Cli.Edge;

/// <summary>skep edge: services by their names, with https.</summary>
internal static class EdgeCommand
{
    public static Command Create(Option<string?> host)
    {
        var command = new Command("edge", """
            Run a reverse proxy with automatic TLS certificates. It routes hostnames to services, and listens on ports
            80 and 443 of each node.

            Examples:
              skep edge up
              docker service update --label-add skep.ports=app.example.com:8000/https --network-add skep-edge_services web
              skep edge ls
            """);
        command.Subcommands.Add(EdgeUpCommand.Create());
        command.Subcommands.Add(RoutesCommand.Create(host));
        command.Subcommands.Add(CreateList(host));
        command.Subcommands.Add(CertificateCommand.Create(host));
        command.Subcommands.Add(AddonCommand.Down(Addon.Edge, "down", "Stop the reverse proxy on all nodes. Certificates are kept."));
        command.Subcommands.Add(CreateServe());
        command.Subcommands.Add(CreateControl());
        command.Subcommands.Add(CreateCheck());
        return command;
    }

    private static Command CreateList(Option<string?> host)
    {
        var json = CommonOptions.Json();
        var command = new Command("ls", "List the routing rules, as written in the labels of services.") { json };
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var services = await api.Services.ListWithStatusAsync(cancellation);
            var addresses = await StockAddresses.ReadAsync(api, services, cancellation);
            if (arguments.GetValue(json))
            {
                Console.WriteLine(new JsonArray([.. addresses.Rows.Select(RoutesCommand.ToJson)]).ToJsonString());
                return;
            }
            TextTable.Write(["RULE", "SERVICE", "PORT", "CERTIFICATE"], addresses.Rows.Select(address =>
                (string[])[address.Rule, address.Service, RoutesCommand.PortOf(address), RoutesCommand.CertificateOf(address)]));
            await RoutesCommand.ShowProblemsAsync(api, addresses, services, cancellation);
        }));
        return command;
    }

    private static Command CreateServe()
    {
        var control = new Option<string>("--control") { Description = "URL of the edge controller", Required = true };
        var (http, https, key) = (Port("--http-port", 8080), Port("--https-port", 8443), Key());
        var (metrics, isLogged) = (Port("--metrics-port", RequestMetrics.Port), new ProxyOptions().AccessLog);
        var state = new Option<string>("--state") { DefaultValueFactory = _ => EdgeStack.StatePath };
        var command = new Command("serve", "Run the reverse proxy. Used inside its containers.") { control, http, https, metrics, key, isLogged, state };
        command.Hidden = true;
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            EdgeServer.PrepareProcess();
            var log = new AccessLog(Console.Out);
            var figures = new RequestMetrics(log) { AlwaysLogs = arguments.GetValue(isLogged) };
            await using var server = new EdgeServer(
                arguments.GetValue(http), arguments.GetValue(https),
                await File.ReadAllBytesAsync(arguments.GetValue(key)!, cancellation),
                AuthorityChoice.UriOf(arguments.GetRequiredValue(control)), Console.WriteLine,
                metrics: figures, openFiles: OpenFileLimit.Current)
            {
                StateFolder = Directory.Exists(arguments.GetValue(state)) ? arguments.GetValue(state) : null,
                Gateways = EdgeHealth.Gateways(),
                Node = Environment.GetEnvironmentVariable(EdgeStack.NodeVariable),
            };
            // None of them ends by itself. If one fails, the service starts the program anew. The log goes on while requests drain.
            await ServiceProgram.RunAsync(async stop => await await Task.WhenAny(
                server.RunAsync(stop), figures.ServeAsync(arguments.GetValue(metrics), server, stop), log.RunAsync(CancellationToken.None)), cancellation);
        }));
        return command;
    }

    private static Command CreateControl()
    {
        var (authority, port, key) = (new AuthorityOptions(), Port("--port", EdgeControl.Port), Key());
        var (account, proxy) = (new ExternalAccountOptions(), new ProxyOptions());
        var socket = new Option<string>("--docker-socket") { Description = "Path of the manager's Docker socket", DefaultValueFactory = _ => "/var/run/docker.sock" };
        var command = new Command("control",
            "Distribute routes and obtain certificates. Used inside the edge controller's container.") { authority.Directory, authority.IsStaging, authority.Email, account.KeyId, account.KeyFile, port, key, socket };
        proxy.AddTo(command);
        command.Hidden = true;
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            using var api = DockerApi.Connect($"unix://{arguments.GetValue(socket)}", retry: RetryPolicy.NoWait);
            using var control = new EdgeControl(api, await File.ReadAllBytesAsync(arguments.GetValue(key)!, cancellation),
                authority.Of(arguments).Resolve() with { Account = account.Of(arguments)?.Read() }, Console.WriteLine)
            {
                Settings = proxy.Of(arguments).SettingsOver(new()),
            };
            await ServiceProgram.RunAsync(async stop => await await Task.WhenAny(control.RunAsync(arguments.GetValue(port), stop), RequestRates.RunAsync(api, Console.Out, stop)), cancellation);
        }));
        return command;
    }

    private static Command CreateCheck()
    {
        var http = Port("--http-port", 8080);
        var command = new Command("check", "Check that the reverse proxy answers. Used as the health check of its containers.") { http };
        command.Hidden = true;
        return command.Does((arguments, cancellation) => EdgeHealth.CheckAsync(arguments.GetValue(http), cancellation));
    }

    private static Option<int> Port(string name, int usual) => new(name) { DefaultValueFactory = _ => usual };

    private static Option<string> Key() => new("--key") { DefaultValueFactory = _ => EdgeStack.KeyPath };
}
