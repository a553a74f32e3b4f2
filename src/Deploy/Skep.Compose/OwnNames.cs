using System.Text.RegularExpressions;

namespace Skep.Compose;

/// <summary>
/// Makes a task's own names resolve to the task from its start, as in Compose. In Swarm's DNS they are a virtual IP,
/// which exists only once a task is healthy, and to which no server can bind.
/// </summary>
internal static partial class OwnNames
{
    /// <summary>A server that binds to it listens on all networks, and a client that connects to it reaches localhost.</summary>
    private const string AnyAddress = "0.0.0.0";

    /// <param name="isExposed">Whether requests come through the routing mesh or the reverse proxy, on another network.</param>
    public static void Add(ServiceContext context, ContainerSpec container, List<NetworkAttachmentConfig> networks, bool isExposed)
    {
        var service = context.Service;
        var names = networks.SelectMany(network => network.Aliases ?? []).Distinct().ToList();
        // Replicas that use round-robin DNS find each other by their name.
        if (context.IsLegacy || names.Count == 0 || (service.Deploy?.EndpointMode == "dnsrr" && service.Replicas != 1))
            return;
        string[] command = [.. service.Entrypoint ?? [], .. service.Command ?? []];
        var text = string.Join(' ', [.. command, .. service.Healthcheck?.Test ?? [], .. service.Environment?.Values.OfType<string>() ?? []]);
        var words = Word().Matches(text).Select(word => word.Value).ToHashSet();
        var given = (container.Hosts ?? []).Select(line => line.Split(' ')[^1]).ToHashSet();
        var used = names.Where(name => words.Contains(name) && !given.Contains(name) && name != service.Hostname).ToList();

        // An engine also lists the first label of a hostname in /etc/hosts, with the task's address in the project's network.
        var first = isExposed && used.Count > 0 ? null : used.FirstOrDefault() ?? names[0];
        if (service.Hostname is null or "" && first is not null && !given.Contains(first) && FirstLabel().IsMatch(first))
        {
            container.Hostname = $"{first}.{{{{.Task.ID}}}}";
            used.Remove(first);
        }
        if (used.Count > 0)
            container.Hosts = [.. container.Hosts ?? [], .. used.Select(name => $"{AnyAddress} {name}")];
        if (isExposed)
            ListenEverywhere(context, container, string.Join(' ', command));
    }

    /// <summary>The hostname is an address in the project's network only.</summary>
    private static void ListenEverywhere(ServiceContext context, ContainerSpec container, string command)
    {
        var isSet = context.Service.Environment?.ContainsKey("HOSTNAME") == true;
        var withImage = CommandWithImage(context);
        if (!isSet && BindsToVariable().IsMatch(command))
        {
            container.Env = [.. container.Env ?? [], $"HOSTNAME={AnyAddress}"];
            context.Note("command", $"the command binds to $HOSTNAME, so Skep sets HOSTNAME={AnyAddress}. "
                + "Otherwise routes and published ports could not reach the server");
        }
        else if (BindsToHostname().IsMatch(withImage))
        {
            context.Note("command", $"a server that binds to its hostname gets no requests from outside. Bind it to {AnyAddress}");
        }
        else if (!isSet && context.Image is { SetsHostname: false })
        {
            var server = BindsToVariable().IsMatch(withImage) ? "the image's command" : RunsNextJs(context, withImage) ? "Next.js" : null;
            if (server is not null)
            {
                context.Note("image", $"{server} binds to $HOSTNAME, and then gets no requests from outside. "
                    + $"In that case, add HOSTNAME: {AnyAddress} to the service's environment");
            }
        }
    }

    /// <summary>Its standalone server is server.js, but so are many others.</summary>
    private static bool RunsNextJs(ServiceContext context, string command) => NextServer().IsMatch(command)
        && (context.Image?.IsNextJs == true || command.Contains(".next/", StringComparison.Ordinal)
            || context.Service.Environment?.Keys.Any(name => name.StartsWith("NEXT", StringComparison.Ordinal)) == true);

    /// <summary>Images are read only for services that change, so this may give notes but must not decide the spec.</summary>
    private static string CommandWithImage(ServiceContext context)
    {
        var (service, image) = (context.Service, context.Image);
        IEnumerable<string> entrypoint = service.Entrypoint ?? image?.Entrypoint ?? [];
        IEnumerable<string> command = service.Command ?? (service.Entrypoint is null ? image?.Command : null) ?? [];
        return string.Join(' ', entrypoint.Concat(command));
    }

    [GeneratedRegex(@"\b(?:node|bun) (?:\S*/)?server\.js\b")]
    private static partial Regex NextServer();

    [GeneratedRegex("[A-Za-z0-9_.-]+")]
    private static partial Regex Word();

    /// <summary>A hostname has 63 characters at most, of which the task ID takes 26.</summary>
    [GeneratedRegex(@"^[A-Za-z0-9_-]{1,37}\z")]
    private static partial Regex FirstLabel();

    [GeneratedRegex("""(?<!//)\$\{?HOSTNAME\}?"?:[0-9$]|-(?:host|hostname|bind|listen|address|H|b)[= ]"?\$\{?HOSTNAME\b""")]
    private static partial Regex BindsToVariable();

    [GeneratedRegex("""(?:\$\(|`)hostname\b[^)`]*[)`]"?:[0-9$]|-(?:host|hostname|bind|listen|address|H|b)[= ]"?(?:\$\(|`)hostname\b""")]
    private static partial Regex BindsToHostname();
}
