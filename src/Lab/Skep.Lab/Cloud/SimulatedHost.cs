using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Skep.Hosts;
using Skep.Lab.Experiments;

namespace Skep.Lab.Cloud;

/// <summary>
/// A machine of the simulated cloud: an address on the loopback, a simulated engine, and, once it is installed, a real skepd beside it. What else ssh sees of it is remembered only.
/// </summary>
internal sealed class SimulatedHost : IAsyncDisposable
{
    public const string System = "Debian GNU/Linux 13 (simulated)";

    /// <summary>Linux' default for gc_thresh3.</summary>
    private const int UsualNeighbours = 1024;

    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(30);

    private readonly string _folder;
    private readonly string _program;
    private readonly SemaphoreSlim _changes = new(1);
    private CancellationTokenSource _power = new();
    private Task _listening = Task.CompletedTask;
    private LabProcess? _skepd;
    private long _packets;

    /// <param name="folder">Its disk.</param>
    /// <param name="program">The real skepd.</param>
    public SimulatedHost(string name, string address, string folder, string program, EngineParts parts)
    {
        (Name, Address, _folder, _program) = (name, address, folder, program);
        Engine = new SimulatedHostEngine(name, address, Path.Combine(folder, "docker"), parts);
        Directory.CreateDirectory(folder);
        _power.Cancel();
    }

    public string Name { get; }

    public string Address { get; }

    public SimulatedHostEngine Engine { get; }

    /// <summary>Whether the engine is installed.</summary>
    public bool HasEngine { get; set; }

    /// <summary>Null where it is not installed.</summary>
    public string? SkepdVersion { get; set; }

    /// <summary>The SHA-256 of skepd's settings, as they were written.</summary>
    public string SettingsHash { get; private set; } = "";

    /// <summary>Whether skepd's settings name its TLS certificates.</summary>
    public bool ServesTls { get; private set; }

    /// <summary>Says which certificates skepd has for its API with TLS; empty if it has none.</summary>
    public string TlsMark => File.Exists(Path.Combine(Certificates, "mark")) ? File.ReadAllText(Path.Combine(Certificates, "mark")) : "";

    public int NeighbourLimit { get; set; } = UsualNeighbours;

    /// <summary>Where the docker command leads that users type there.</summary>
    public string DockerSocket { get; set; } = HostFacts.EngineSocket;

    /// <summary>How many UDP packets have come to it.</summary>
    public long Packets => Interlocked.Read(ref _packets);

    public bool IsOn => !_power.IsCancellationRequested;

    /// <summary>Cancelled when the power goes.</summary>
    public CancellationToken Power => _power.Token;

    /// <summary>
    /// Whether skepd has ever run here. Hundreds of hosts may have it installed, so it starts only when somebody wants to talk to it. Until then it is in no cluster.
    /// </summary>
    private bool HasRunSkepd => Directory.Exists(Data);

    private string SkepdSocket => Path.Combine(_folder, "skep.sock");

    private string EngineSocket => Path.Combine(_folder, "docker.sock");

    private string Data => Path.Combine(_folder, "skep");

    private string Settings => Path.Combine(_folder, "skepd.json");

    private string Certificates => Path.Combine(_folder, "tls");

    public async Task BootAsync()
    {
        if (IsOn)
            return;
        _power = new CancellationTokenSource();
        _listening = Engine.ListenAsync(EngineSocket, Power);
        await Engine.StartAsync();
        if (HasRunSkepd)
            await ChangeSkepdAsync(() => Task.CompletedTask);
    }

    /// <summary>The power goes. What was under way breaks off.</summary>
    public async Task PowerOffAsync()
    {
        await _power.CancelAsync();
        await _listening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ChangeAsync(() =>
        {
            EndSkepd();
            return Task.CompletedTask;
        });
        await Engine.StopAsync();
    }

    /// <summary>Makes a change while skepd is stopped, and starts it again.</summary>
    /// <exception cref="CommandException">It does not answer.</exception>
    public Task ChangeSkepdAsync(Func<Task> change) => ChangeAsync(async () =>
    {
        if (_skepd is not null)
            await _skepd.StopAsync();
        EndSkepd();
        await change();
        if (!File.Exists(Settings))
            await File.WriteAllTextAsync(Settings, OwnSettings("{}"), Power);
        Power.ThrowIfCancellationRequested();
        _skepd = LabProcess.Start($"skepd of {Name}", network: null, Path.Combine(_folder, "skepd.log"),
            _program, "--config", Settings, "--engine", "unix://" + EngineSocket, "--data-dir", Data);
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(50, Power))
        {
            _skepd.MustRun();
            try
            {
                await using var answer = await SocketStream.OpenAsync(new UnixDomainSocketEndPoint(SkepdSocket), Power);
                return;
            }
            catch (SocketException) when (clock.Elapsed < StartLimit)
            {
                // It does not listen yet.
            }
        }
    });

    /// <summary>Stops skepd until it is installed anew or the host boots.</summary>
    public Task StopSkepdAsync() => ChangeAsync(async () =>
    {
        if (_skepd is not null)
            await _skepd.StopAsync();
        EndSkepd();
    });

    /// <exception cref="CommandException">skepd refuses the settings.</exception>
    public async Task ConfigureAsync(byte[] settings, bool isTrial)
    {
        var next = Settings + ".new";
        await File.WriteAllTextAsync(next, OwnSettings(Encoding.UTF8.GetString(settings)), Power);
        try
        {
            await SystemCommand.RunAsync(_program, "--config", next, "--validate");
        }
        catch (CommandException e)
        {
            throw new CommandException($"the settings in cluster.yaml are wrong: {e.Message}");
        }
        if (isTrial)
            return;
        await ChangeSkepdAsync(() =>
        {
            File.Move(next, Settings, overwrite: true);
            SettingsHash = Convert.ToHexStringLower(SHA256.HashData(settings));
            ServesTls = settings.AsSpan().IndexOf("/etc/skep/tls/people.pem"u8) >= 0;
            return Task.CompletedTask;
        });
    }

    /// <summary>Takes certificates for skepd's API with TLS. A skepd that serves it already reads them again.</summary>
    public async Task CertifyAsync(Stream files)
    {
        Directory.CreateDirectory(Certificates, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await TarFile.ExtractToDirectoryAsync(files, Certificates, overwriteFiles: true, Power);
        if (_skepd is not null)
            await _skepd.ReloadAsync();
        File.Move(Path.Combine(Certificates, "mark.new"), Path.Combine(Certificates, "mark"), overwrite: true);
    }

    public void Receive(int packets) => Interlocked.Add(ref _packets, packets);

    /// <summary>Connects a Docker client with the engine or with skepd.</summary>
    /// <param name="path">The socket's path on the host.</param>
    public async Task DialAsync(string path, SshCall call)
    {
        if (path is HostFacts.EngineSocket or "/run/docker.sock" && HasEngine)
            await Engine.ServeAsync(call.Input, await call.BeginAsync(), Power);
        else if (path is HostFacts.SkepSocket && SkepdVersion is not null && (_skepd is not null || !HasRunSkepd))
            await DialSkepdAsync(call);
        else
            await call.FailAsync($"Cannot connect to the Docker daemon at unix://{path}. Is the docker daemon running?");
    }

    /// <summary>What docker info says of skepd's part in a swarm, as one line.</summary>
    public async Task<string> SkepdMembershipAsync()
    {
        if (!HasRunSkepd)
            return "inactive  false ";
        if (_skepd is null)
            return "";
        using var api = DockerApi.Connect("unix://" + SkepdSocket, retry: RetryPolicy.NoWait);
        try
        {
            var swarm = (await api.InfoAsync(Power)).Swarm;
            return $"{swarm.LocalNodeState} {swarm.NodeID} {(swarm.ControlAvailable ? "true" : "false")} {swarm.Cluster?.ID}";
        }
        catch (CommandException)
        {
            return "";
        }
    }

    /// <summary>Takes the engine out of its swarm, together with a skepd that runs beside it.</summary>
    /// <exception cref="CommandException">They are in none.</exception>
    public async Task LeaveAsync()
    {
        if (_skepd is null)
        {
            await Engine.LeaveAsync();
            return;
        }
        using var api = DockerApi.Connect("unix://" + SkepdSocket, retry: RetryPolicy.NoWait);
        await api.Swarm.ForceLeaveAsync(Power);
    }

    public async ValueTask DisposeAsync()
    {
        await PowerOffAsync();
        Engine.Dispose();
        _changes.Dispose();
        _power.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>All hosts share one network, so what would listen on every address of a host listens on its own one.</summary>
    private string Own(string json) => json.Replace("0.0.0.0:", $"{Address}:", StringComparison.Ordinal);

    /// <summary>All hosts share one disk too, so the files that the settings name are in this host's folder.</summary>
    private string OwnSettings(string json)
    {
        var settings = JsonNode.Parse(json)!.AsObject();
        settings["hosts"] ??= new JsonArray($"unix://{HostFacts.SkepSocket}");
        return Own(settings.ToJsonString()).Replace(HostFacts.SkepSocket, SkepdSocket, StringComparison.Ordinal).Replace("/etc/skep/tls", Certificates, StringComparison.Ordinal);
    }

    private async Task DialSkepdAsync(SshCall call)
    {
        if (_skepd is null)
            await ChangeSkepdAsync(() => Task.CompletedTask);
        await using var skepd = (NetworkStream)await SocketStream.OpenAsync(new UnixDomainSocketEndPoint(SkepdSocket), Power);
        var output = await call.BeginAsync();
        var requests = PassRequestsAsync(call.Input, skepd);
        await skepd.CopyToAsync(output, Power);
        call.Cut();
        await requests;
    }

    private async Task PassRequestsAsync(PipeReader input, NetworkStream skepd)
    {
        while (await DockerRequest.ReadAsync(input) is { } request)
        {
            if (request is { Method: "POST", Path: "/swarm/init" or "/swarm/join" })
                request = request with { Body = Encoding.UTF8.GetBytes(Own(Encoding.UTF8.GetString(request.Body))) };
            await skepd.WriteAsync(request.ToBytes(), Power);
            if (request.OpensStream)
                await input.CopyToAsync(skepd, Power);
        }
        skepd.Socket.Shutdown(SocketShutdown.Send);
    }

    private void EndSkepd()
    {
        _skepd?.Dispose();
        _skepd = null;
    }

    private async Task ChangeAsync(Func<Task> change)
    {
        await _changes.WaitAsync();
        try
        {
            await change();
        }
        finally
        {
            _changes.Release();
        }
    }
}
