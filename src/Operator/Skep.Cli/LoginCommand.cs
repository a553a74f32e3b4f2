using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Operations.Clusters;
using Skep.View;

namespace Skep.Cli;

/// <summary>skep login gives all services of a registry new credentials. Without them, a task that is placed anew after months cannot pull its image.</summary>
internal static class LoginCommand
{
    public static Command Create(Option<string?> host)
    {
        var registry = new Argument<string>("REGISTRY")
        {
            Description = "Registry host and port, as in image names (default: Docker Hub)",
            DefaultValueFactory = _ => ImageName.Hub,
        };
        var user = new Option<string?>("--username", "-u")
        {
            Description = "Username (default: the credentials that 'docker login' stored)",
            HelpName = "name",
        };
        var json = CommonOptions.Json();
        return new Command("login", """
            Update the registry credentials of all services that use a registry. Running tasks are not restarted. The
            password is read from stdin or a prompt.

            Examples:
              docker login registry.example.com && skep image login registry.example.com
              aws ecr get-login-password | skep image login -u AWS 123.dkr.ecr.eu-west-1.amazonaws.com      in a cron job: these last 12 hours
            """) { registry, user, json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var name = ImageName.CanonicalRegistry(arguments.GetValue(registry)!);
            var credentials = arguments.GetValue(user) is { } given ? new RegistryCredentials(name, given, HiddenInput.Ask("Password: ") ?? throw new CommandException("no password on stdin"))
                : await RegistryCredentials.FindAsync(name, cancellation) ?? throw new CommandException(
                    $"no credentials for {name} on this machine. Run 'docker login {name}' first, or use -u");
            await RunAsync(api, credentials, arguments.GetValue(json), cancellation);
        });
    }

    private static async Task RunAsync(DockerApi api, RegistryCredentials credentials, bool asJson, CancellationToken cancellation)
    {
        var (renewed, left) = await RegistryLogin.RunAsync(api, credentials, cancellation);
        if (asJson)
        {
            Console.WriteLine(new JsonObject
            {
                ["registry"] = credentials.Registry,
                ["ends"] = credentials.Ends?.ToString("O"),
                ["renewed"] = new JsonArray([.. renewed.Select(name => (JsonNode)name)]),
                ["left"] = new JsonObject(left.Select(pair => KeyValuePair.Create(pair.Name, (JsonNode?)pair.Reason))),
            }.ToJsonString());
            return;
        }
        Console.WriteLine(renewed.Count == 0 && left.Count == 0 ? $"no service uses an image from {credentials.Registry}"
            : $"{renewed.Count} {(renewed.Count == 1 ? "service has" : "services have")} new credentials for {credentials.Registry}{(credentials.Ends is { } ends ? $", which expire on {ends.LocalDateTime:yyyy-MM-dd 'at' HH:mm}" : "")}");
        foreach (var (name, reason) in left)
            Console.WriteLine($"{name} was not updated: {reason}");
    }
}
