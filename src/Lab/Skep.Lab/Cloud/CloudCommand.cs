using System.CommandLine;
using System.Security.Cryptography;
using Skep.Lab.Experiments;

namespace Skep.Lab.Cloud;

/// <summary><c>skep lab cloud</c>: hundreds of hosts on this machine, for whoever wants to try or test what works on hosts by ssh.</summary>
internal static class CloudCommand
{
    private const int OpenFilesNeeded = 16_384;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    private static readonly Option<int> Hosts = new("--hosts")
    {
        Description = "Number of hosts to start: NETWORK.0.1, NETWORK.0.2 and so on, 250 in each NETWORK.X",
    };
    private static readonly Option<bool> Bare = new("--bare")
    {
        Description = "Start the hosts without Docker Engine and skepd, like a provider's images; skep up installs them",
    };
    private static readonly Option<double> Failures = new("--failures")
    {
        Description = "Fraction of API calls that fail, 0 to 1",
    };
    private static readonly Option<int> Dead = new("--dead") { Description = "Number of created machines that never boot" };
    private static readonly Option<string> Boot = new("--boot") { Description = "How long a new machine takes to boot", DefaultValueFactory = _ => "2s" };
    private static readonly Option<int> Seed = new("--seed") { Description = "Random seed", DefaultValueFactory = _ => 1 };
    private static readonly Option<string> Network = new("--network")
    {
        Description = "First two octets of the hosts' addresses; each cloud on this machine needs its own",
        DefaultValueFactory = _ => "127.77",
    };
    private static readonly Option<bool> Background = new("--background")
    {
        Description = "Return once the cloud is running, and leave it running",
    };
    private static readonly Option<bool> Stop = new("--stop")
    {
        Description = "Stop the running cloud, and delete its hosts and files",
    };
    private static readonly Option<string[]> Off = new("--off")
    {
        Description = "Power off these hosts of the running cloud",
        HelpName = "host",
        AllowMultipleArgumentsPerToken = true,
    };
    private static readonly Option<string[]> On = new("--on") { Description = "Power on these hosts", HelpName = "host", AllowMultipleArgumentsPerToken = true };

    public static Command Create()
    {
        var command = new Command("cloud", """
            Run a simulated cloud on this machine. It has ssh hosts with simulated engines and real managers, and a provider API.
            It prints the variables that other shells need. It needs neither sshd nor root, and listens only on loopback.

            Examples:
              eval "$(skep lab cloud --hosts 100 --background)"   a hundred hosts
              skep up root@127.77.0.[1:100]                       create a cluster of three managers and 97 workers
              docker -H ssh://root@127.77.0.1 node ls
              skep lab cloud --off 127.77.0.9                     one of them fails
              skep lab cloud --stop                               remove them all
            """)
        {
            Hosts, Bare, Background, Stop, Off, On, Failures, Dead, Boot, Seed, Network,
        };
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(() => RunAsync(arguments, cancellation)));
        return command;
    }

    private static async Task RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var place = new Place(arguments.GetValue(Network)!);
        if (arguments.GetValue(Stop))
        {
            await SshRelay.OrderAsync(place.Socket, "stop", "", cancellation);
            while (Directory.Exists(place.Folder))
                await Task.Delay(Poll, cancellation);
        }
        else if ((arguments.GetValue(Off) ?? []) is { Length: > 0 } off)
            await SshRelay.OrderAsync(place.Socket, "off", string.Join(' ', off), cancellation);
        else if ((arguments.GetValue(On) ?? []) is { Length: > 0 } on)
            await SshRelay.OrderAsync(place.Socket, "on", string.Join(' ', on), cancellation);
        else if (arguments.GetValue(Background))
            Console.Write(await LeaveRunningAsync(place, cancellation));
        else
            await ServeAsync(arguments, place, cancellation);
    }

    /// <summary>Starts this program again, apart from the terminal, and returns what it prints.</summary>
    private static async Task<string> LeaveRunningAsync(Place place, CancellationToken cancellation)
    {
        await place.TakeAsync(cancellation);
        // It is not disposed of, since it is to live on.
        var cloud = LabProcess.Start("the cloud", network: null, place.Log, [Environment.ProcessPath!, .. Environment.GetCommandLineArgs().Skip(1).Where(argument => argument != Background.Name)]);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(StartLimit);
        while (!File.Exists(place.Exports))
        {
            cloud.MustRun();
            await Task.Delay(Poll, limit.Token);
        }
        return await File.ReadAllTextAsync(place.Exports, cancellation);
    }

    private static async Task ServeAsync(ParseResult arguments, Place place, CancellationToken cancellation)
    {
        var options = new CloudOptions
        {
            Failures = arguments.GetValue(Failures),
            Dead = arguments.GetValue(Dead),
            Boot = AgentsCommand.ParseSeconds(Boot.Name, arguments.GetValue(Boot)!).Min,
            Seed = arguments.GetValue(Seed),
        };
        OpenFiles.Allow(OpenFilesNeeded);
        await place.TakeAsync(cancellation);
        try
        {
            await using var hosts = new SimulatedHosts(place.Network, Path.Combine(place.Folder, "hosts"), arguments.GetValue(Bare), options.Seed);
            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            using var relay = new SshRelay(hosts, place.Programs, place.Socket, (verb, text) => ObeyAsync(verb, text, hosts, end));
            var token = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));
            await using var api = new DigitalOceanStub(options, hosts, token);
            var serving = relay.RunAsync(end.Token);
            var count = arguments.GetValue(Hosts);
            for (var made = 0; made < count; made++)
                await (await hosts.AddAsync()).BootAsync();
            if (count > 0)
                Console.Error.WriteLine($"{count} hosts are up: {SimulatedHosts.Pattern(place.Network, count)}");
            var exports = $"""
                export PATH='{place.Programs}':"$PATH"
                export DIGITALOCEAN_API_URL={api.Url}
                export DIGITALOCEAN_ACCESS_TOKEN={token}

                """;
            await File.WriteAllTextAsync(place.Exports + ".new", exports, end.Token);
            File.Move(place.Exports + ".new", place.Exports);
            Console.Write(exports);
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            Directory.Delete(place.Folder, recursive: true);
        }
    }

    /// <summary>Does what another run of this command asks for.</summary>
    private static async Task<string> ObeyAsync(string verb, string text, SimulatedHosts hosts, CancellationTokenSource end)
    {
        if (verb == "stop")
            await end.CancelAsync();
        foreach (var target in text.Split(' ', StringSplitOptions.RemoveEmptyEntries).SelectMany(HostPattern.Expand))
        {
            var host = hosts.Find(target.Host) ?? throw new CommandException($"there is no host {target.Host} in this cloud");
            await (verb == "on" ? host.BootAsync() : host.PowerOffAsync());
        }
        return "";
    }

    /// <summary>Where a cloud keeps its files, so that other runs of this command find it.</summary>
    private sealed record Place(string Network)
    {
        public string Folder => Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/skep/cloud-" + Network);

        public string Socket => Path.Combine(Folder, "lab.sock");

        public string Programs => Path.Combine(Folder, "bin");

        public string Exports => Path.Combine(Folder, "exports");

        public string Log => Path.Combine(Folder, "lab.log");

        /// <exception cref="CommandException">The network is no part of the loopback, or another cloud has it.</exception>
        public async Task TakeAsync(CancellationToken cancellation)
        {
            if (Network.Split('.') is not ["127", var second] || !byte.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out _))
                throw new CommandException($"--network {Network} is not a loopback network: use 127.N, such as 127.78");
            if (File.Exists(Socket))
            {
                if (await AnswersAsync(cancellation))
                    throw new CommandException(
                        $"a cloud is already running at {Network}: stop it with 'skep lab cloud --stop', or use "
                        + "another --network");
                Directory.Delete(Folder, recursive: true);
            }
            Directory.CreateDirectory(Folder, OwnerOnly);
        }

        private async Task<bool> AnswersAsync(CancellationToken cancellation)
        {
            try
            {
                await SshRelay.OrderAsync(Socket, "on", "", cancellation);
                return true;
            }
            catch (CommandException)
            {
                return false;
            }
        }
    }
}
