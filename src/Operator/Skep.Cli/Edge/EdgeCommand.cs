using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Client.View;
using Skep.Edge;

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
        command.Subcommands.Add(EdgeUpCommand.Create(host, AccessLogOption()));
        command.Subcommands.Add(RoutesCommand.Create(host));
        command.Subcommands.Add(CreateList(host));
        command.Subcommands.Add(CertificateCommand.Create(host));
        command.Subcommands.Add(CreateDown(host));
        command.Subcommands.Add(CreateServe());
        command.Subcommands.Add(CreateControl());
        return command;
    }

    private static Command CreateList(Option<string?> host)
    {
        var json = CommonOptions.Json();
        var command = new Command("ls", "List the routing rules, as written in the labels of services.") { json };
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var services = await api.ListAsync<Types.Service>("/services?status=true", cancellation);
            var addresses = await StockAddresses.ReadAsync(api, services, cancellation);
            if (arguments.GetValue(json))
            {
                Console.WriteLine(new JsonArray([.. addresses.Rows.Select(RoutesCommand.ToJson)]).ToJsonString());
                return;
            }
            TextTable.Write(["RULE", "SERVICE", "PORT", "CERTIFICATE"], addresses.Rows.Select(address => (string[])[address.Rule, address.Service, RoutesCommand.PortOf(address), address.Certificate]));
            RoutesCommand.ShowTroubles(addresses, services);
        }));
        return command;
    }

    private static Command CreateDown(Option<string?> host)
    {
        var confirmation = new Confirmation();
        var json = CommonOptions.Json();
        var command = new Command("down", """
            Stop the reverse proxy on all nodes. Certificates are kept.
            """) { confirmation.DryRun, confirmation.Yes, json };
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var output = CommonOptions.TextOutput(arguments.GetValue(json));
            output.WriteLine("This stops the reverse proxy: no service will be reachable by hostname.");
            if (confirmation.Proceed(arguments))
            {
                using var cluster = DockerApi.Connect(arguments.GetValue(host), leavesNamespace: true);
                await new EdgeStack(api, cluster).DownAsync(cancellation);
                output.WriteLine("The reverse proxy is stopped. To start it again: skep edge up");
            }
            if (arguments.GetValue(json))
                Console.WriteLine(ChangeList.ToJson(["stop the reverse proxy"]));
        }));
        return command;
    }

    private static Command CreateServe()
    {
        var control = new Option<string>("--control") { Description = "URL of the edge controller", Required = true };
        var (http, https, key) = (Port("--http-port", 8080), Port("--https-port", 8443), Key());
        var (metrics, isLogged) = (Port("--metrics-port", RequestMetrics.Port), AccessLogOption());
        var command = new Command("serve", "Run the reverse proxy. Used inside its containers.") { control, http, https, metrics, key, isLogged };
        command.Hidden = true;
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            EdgeServer.PrepareProcess();
            var log = arguments.GetValue(isLogged) ? new AccessLog(Console.Out) : null;
            var figures = new RequestMetrics(log);
            await using var server = new EdgeServer(arguments.GetValue(http), arguments.GetValue(https), await File.ReadAllBytesAsync(arguments.GetValue(key)!, cancellation), AuthorityOptions.UriOf(arguments.GetRequiredValue(control)), Console.WriteLine, metrics: figures);
            // None of them ends by itself. If one fails, the service starts the program anew.
            await ServiceProgram.RunAsync(async stop => await await Task.WhenAny(server.RunAsync(stop), figures.ServeAsync(arguments.GetValue(metrics), stop), log?.RunAsync(stop) ?? Task.Delay(Timeout.Infinite, stop)), cancellation);
        }));
        return command;
    }

    private static Command CreateControl()
    {
        var (authority, port, key) = (new AuthorityOptions(), Port("--port", EdgeControl.Port), Key());
        var socket = new Option<string>("--docker-socket") { Description = "Path of the manager's Docker socket", DefaultValueFactory = _ => "/var/run/docker.sock" };
        var command = new Command("control",
            "Distribute routes and obtain certificates. Used inside the edge controller's container.") { authority.Directory, authority.IsStaging, authority.Email, port, key, socket };
        command.Hidden = true;
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            using var api = DockerApi.Connect($"unix://{arguments.GetValue(socket)}");
            using var control = new EdgeControl(api, await File.ReadAllBytesAsync(arguments.GetValue(key)!, cancellation), authority.Of(arguments), Console.WriteLine);
            await ServiceProgram.RunAsync(async stop => await await Task.WhenAny(control.RunAsync(arguments.GetValue(port), stop), RequestRates.RunAsync(api, Console.Out, stop)), cancellation);
        }));
        return command;
    }

    private static Option<bool> AccessLogOption() => new("--access-log")
    {
        Description =
            $"Log each request, without its query string. Read the log with: docker service logs {EdgeStack.Name}_edge",
    };

    private static Option<int> Port(string name, int usual) => new(name) { DefaultValueFactory = _ => usual };

    private static Option<string> Key() => new("--key") { DefaultValueFactory = _ => EdgeStack.KeyPath };
}
