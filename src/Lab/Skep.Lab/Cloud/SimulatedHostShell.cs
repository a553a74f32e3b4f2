using System.Buffers;
using System.Formats.Tar;
using System.Net;
using System.Text;
using Skep.Hosts;
using Skep.Hosts.Doctor;

namespace Skep.Lab.Cloud;

/// <summary>
/// Answers the command lines that `skep` and docker send by ssh, as the host's shell would: what it is asked for is true of this host, and what changes a host changes what it
/// remembers. It knows whole scripts and a few commands, and runs nothing on the real machine.
/// </summary>
internal sealed class SimulatedHostShell(SimulatedHost host, SimulatedHosts hosts, SshCall call)
{
    private const int NotFound = 127;

    /// <summary>The simulated package sources have engines up to this one.</summary>
    private const int NewestEngine = 29;

    private const int MostBytes = 1 << 20;

    /// <summary>How Skep.Client asks whether it has the rights for a script. Here everybody is root.</summary>
    private const string AsRoot = """if [ "$(id -u)" = 0 ]""";

    public async Task RunAsync(string line)
    {
        var (script, arguments) = Words(line) switch
        {
            ["sh", "-c", var start, "sh", var text, .. var rest] when start.Contains(AsRoot, StringComparison.Ordinal) => (text, rest),
            ["sh", "-c", var text, "sh", .. var rest] => (text, rest),
            _ => (line, []),
        };
        try
        {
            await RunAsync(script, arguments);
        }
        catch (CommandException e)
        {
            await call.FailAsync(e.Message);
        }
    }

    /// <summary>Opens a connection from the host, for ssh -W.</summary>
    public async Task ConnectAsync(string place)
    {
        if (!IPEndPoint.TryParse(place, out var port) || !IPAddress.IsLoopback(port.Address))
        {
            await call.FailAsync($"channel 0: open failed: connect failed: {place} is not in the simulated network", exitCode: 255);
            return;
        }
        await using var far = await SocketStream.OpenAsync(port, host.Power);
        var output = await call.BeginAsync();
        var sending = call.Input.CopyToAsync(far, host.Power);
        await far.CopyToAsync(output, host.Power);
        call.Cut();
        await sending;
    }

    private async Task RunAsync(string script, string[] arguments)
    {
        switch (HostScripts.Identify(script))
        {
            case HostScript.InspectFacts:
                await call.EndAsync(await FactsAsync());
                return;
            case HostScript.InspectAll:
                await call.EndAsync(await SignsAsync());
                return;
            case HostScript.TryConnections:
                await call.EndAsync(Try(arguments[0], arguments[3..]));
                return;
            case HostScript.CountPackets:
                await call.EndAsync($"packets={host.Packets}\n");
                return;
            case HostScript.InstallEngine:
                await InstallEngineAsync(arguments[0], isTrial: arguments is [_, not "", ..]);
                break;
            case HostScript.StartEngine or HostScript.FindData or HostScript.InspectFaults or HostScript.CollectEvidence:
                break;
            case HostScript.RaiseNeighbourLimit:
                host.NeighbourLimit = int.Parse(arguments[0], CultureInfo.InvariantCulture);
                break;
            case HostScript.InstallSkepd:
                var version = await ReadPackageAsync();
                await host.ChangeSkepdAsync(() =>
                {
                    host.SkepdVersion = version;
                    return Task.CompletedTask;
                });
                break;
            case HostScript.CertifySkepd:
                await host.CertifyAsync(call.Input.AsStream());
                break;
            case HostScript.ConfigureSkepd:
                await host.ConfigureAsync(BuffersExtensions.ToArray((await call.Input.ReadAtLeastAsync(MostBytes, host.Power)).Buffer), isTrial: arguments.Length > 0);
                break;
            case HostScript.Leave:
                if (host.Engine.NodeId == arguments[0])
                    await host.LeaveAsync();
                break;
            case HostScript.ShowManagers:
                host.DockerSocket = arguments[0];
                break;
            case { } other:
                throw new CommandException($"a simulated host cannot run the script {other}");
            default:
                await RunCommandAsync([.. Words(script).Where(word => word is not ("exec" or ">/dev/null")).Select(word => word.Replace("$1", arguments.FirstOrDefault(), StringComparison.Ordinal))]);
                return;
        }
        await call.EndAsync("");
    }

    private async Task RunCommandAsync(string[] words)
    {
        var socket = host.DockerSocket;
        if (words is ["docker", "-H" or "--host", var given, .. var rest])
            (socket, words) = (given.Replace("unix://", "", StringComparison.Ordinal), ["docker", .. rest]);
        switch (words)
        {
            case ["docker", "system", "dial-stdio"]:
                await host.DialAsync(socket, call);
                return;
            case ["docker", "swarm", "leave", ..]:
                await host.Engine.LeaveAsync();
                break;
            case ["systemctl", "stop", "skepd"]:
                await host.StopSkepdAsync();
                break;
            case ["hostname"]:
                await call.EndAsync(host.Name + "\n");
                return;
            case ["true"] or []:
                break;
            default:
                await call.FailAsync($"sh: 1: {words[0]}: not found. A simulated host knows only what skep itself does on hosts", NotFound);
                return;
        }
        await call.EndAsync("");
    }

    private async Task<string> FactsAsync()
    {
        var facts = new StringBuilder()
            .Append(CultureInfo.InvariantCulture, $"system={SimulatedHost.System}\nhostname={host.Name}\narchitecture=x86_64\npackages=deb\n")
            .Append(CultureInfo.InvariantCulture, $"addresses={host.Address}\nneighbours={host.NeighbourLimit}\n");
        if (host.HasEngine)
            facts.Append(CultureInfo.InvariantCulture, $"engine={host.Engine.Version}\nmember={host.Engine.State} {host.Engine.NodeId} false \n");
        if (host.SkepdVersion is { } skepd)
            facts.Append(CultureInfo.InvariantCulture, $"skepd={skepd}\nmanager={await host.SkepdMembershipAsync()}\nsettings={host.SettingsHash}\nmanager-tls={host.TlsMark}\n");
        if (host.ServesTls)
            facts.Append("manager-serves=true\n");
        return facts.ToString();
    }

    /// <summary>What skep doctor wants to know besides. There is nothing wrong with a simulated host except what is true of its facts.</summary>
    private async Task<string> SignsAsync()
    {
        var now = (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).TotalSeconds;
        var advertised = host.Engine.State == "inactive" ? "" : host.Address;
        var facts = await FactsAsync();
        return string.Create(CultureInfo.InvariantCulture, $"begin={now:0.000}\n{facts}advertised={advertised}\ndevice=eth0\nmtu=1500\nthresholds={host.NeighbourLimit / 8} {host.NeighbourLimit / 2} {host.NeighbourLimit}\ncores=4\npackets={host.Packets}\nend={now:0.000}\n");
    }

    /// <summary>Sends packets to a neighbour, and connects to others. Each host that is up answers.</summary>
    private string Try(string neighbour, string[] places)
    {
        hosts.Find(neighbour)?.Receive(Connections.Burst);
        return string.Concat(places.Select(place => $"{place}={(hosts.Find(place.Split(':')[0]) is { IsOn: true } ? "200" : "")}\n"));
    }

    /// <param name="wanted">A version or its beginning; empty for the newest.</param>
    private async Task InstallEngineAsync(string wanted, bool isTrial)
    {
        if (wanted.Length > 0 && !(int.TryParse(wanted.Split('.')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var major) && major <= NewestEngine))
            throw new CommandException($"its package sources have no docker.io {wanted}");
        if (isTrial)
            return;
        host.HasEngine = true;
        if (wanted.Length > 0 && !Versions.Fits(host.Engine.Version, wanted))
            await host.Engine.UpgradeAsync(string.Join('.', wanted.Split('.').Concat(["0", "0"]).Take(3)));
    }

    /// <summary>Reads the archive of skepd's package to its end, and returns the version.</summary>
    private async Task<string> ReadPackageAsync()
    {
        string? version = null;
        try
        {
            await using var packages = new TarReader(call.Input.AsStream());
            while (await packages.GetNextEntryAsync(cancellationToken: host.Power) is { } file)
            {
                if (file.Name.StartsWith("skepd_", StringComparison.Ordinal))
                    version = file.Name.Split('_')[1];
            }
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            throw new CommandException($"tar: {e.Message}");
        }
        return version ?? throw new CommandException("install: there is no package of skepd");
    }

    /// <summary>Cuts a command into its words as a shell does, up to the first unquoted semicolon.</summary>
    internal static string[] Words(string line)
    {
        var words = new List<string>();
        StringBuilder? word = null;
        var quote = '\0';
        for (var i = 0; i < line.Length; i++)
        {
            var letter = line[i];
            if (quote != '\0' ? letter == quote : letter is '\'' or '"')
            {
                quote = quote == '\0' ? letter : '\0';
                word ??= new StringBuilder();
            }
            else if (quote == '\0' && letter == ';')
                break;
            else if (quote == '\0' && char.IsWhiteSpace(letter))
            {
                if (word is not null)
                    words.Add(word.ToString());
                word = null;
            }
            else if (quote == '\0' && letter == '\\' && i + 1 < line.Length)
                (word ??= new StringBuilder()).Append(line[++i]);
            else
                (word ??= new StringBuilder()).Append(letter);
        }
        if (word is not null)
            words.Add(word.ToString());
        return [.. words];
    }
}
