using System.Text.Json.Nodes;
using Xunit;

namespace Skep.EndToEnd.Lab;

public enum ManagerFault
{
    /// <summary>skepd gets SIGKILL, and stays down.</summary>
    Kill,

    /// <summary>skepd gets SIGKILL, and systemd restarts it after two seconds.</summary>
    Crash,

    /// <summary>The machine loses its network, so no connection is closed.</summary>
    Cut,
}

/// <summary>
/// Three machines that manage, and the worker m4 with the project shop and its backups. The users are the admin ann,
/// who builds on the manager in use, and the deployer ci, who builds on m4.
/// </summary>
public sealed class FailoverCluster : IAsyncLifetime
{
    public const string Admin = "ann", Deployer = "ci";

    public static readonly string[] Managers = ["m1", "m2", "m3"];

    private const string Compose = """
        name: shop
        services:
          web:
            build: .
            volumes: ["data:/data"]
            stop_signal: SIGKILL
            x-backup: { schedule: yearly, verify: never, keep: 100 }
            deploy: { placement: { constraints: [node.role == worker] }, update_config: { monitor: 1s } }
        volumes: { data: {} }
        """;

    private Machines? _machines;
    private Task? _up;
    private string _path = "";
    private int _version;

    public Machines Machines => _machines ?? throw new InvalidOperationException("there is no lab");

    /// <summary>The variables that skep access grant has printed for the deployer.</summary>
    public JsonObject Granted { get; private set; } = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _machines?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Creates the cluster for the first test, and repairs what a failed one has left.</summary>
    public async Task NeedAsync()
    {
        Machines.SkipUnlessPossible();
        await (_up ??= UpAsync());
        await RestoreAsync(Managers);
    }

    /// <summary>Changes the project's sources, so that the next deployment builds and pushes a new layer.</summary>
    public async Task<string> EditAsync()
    {
        await File.WriteAllTextAsync($"{Machines.Home}/shop/version", $"v{++_version}\n");
        return $"v{_version}";
    }

    public ManagerRelays Relays(string user, Func<RelayedWrite, Task?>? onWrite = null) =>
        new(Machines, Managers, $"{Machines.Home}/{user}") { OnWrite = onWrite };

    /// <summary>The arguments of env for a user's skep, which has no ssh key and no context.</summary>
    /// <param name="first">The manager in DOCKER_HOST.</param>
    public string[] Skep(string user, ManagerRelays relays, string first, string line) => Skep(
        user, [$"DOCKER_HOST={relays.AddressOf(first)}", $"SKEP_MANAGERS={string.Join(',', Managers.Select(relays.AddressOf))}"], line);

    public string[] Skep(string user, IEnumerable<string> variables, string line) =>
    [
        "-C", $"{Machines.Home}/shop", "-u", "SSH_AUTH_SOCK", $"HOME={Machines.Home}/{user}", $"PATH={_path}", .. variables,
        $"SKEP_BUILD_HOST={(user == Deployer ? $"unix://{Machines.Root("m4")}/run/docker.sock" : "")}",
        SkepTool.Program, .. Command.Words(line),
    ];

    /// <summary>Runs a script as the cluster's owner, over ssh.</summary>
    public async Task<string> OwnerAsync(string script)
    {
        var path = $"{Machines.Home}/bin:{Path.GetDirectoryName(SkepTool.Program)}:{_path}";
        return (await Machines.Operator("sh", $"-fec 'PATH={path}\n{script}'", 600)).OrFail().Out;
    }

    public async Task<string> OnAsync(string machine, string script) =>
        (await Machines.Lab("exec", machine, "sh", "-ec", script)).OrFail().Out.Trim();

    public Task<JsonArray> ListAsync(string path, string manager = "m1") => EngineHttp.ListAsync(Machines.SkepSocket(manager), path);

    public async Task<string> LeaderAsync() =>
        (string)(await ListAsync("/nodes")).Single(node => (bool?)node!["ManagerStatus"]?["Leader"] == true)!["Description"]!["Hostname"]!;

    public async Task StrikeAsync(string manager, ManagerFault fault)
    {
        const string Kill = "kill -9 $(systemctl show -p MainPID --value skepd)";
        if (fault == ManagerFault.Cut)
            (await Machines.Lab("unplug", manager)).OrFail();
        else
            await OnAsync(manager, fault == ManagerFault.Kill ? $"{Kill}; systemctl stop skepd" : Kill);
    }

    /// <summary>Brings managers back, and waits until all nodes and Skep's own services are ready.</summary>
    public async Task RestoreAsync(params string[] managers)
    {
        foreach (var manager in managers)
        {
            (await Machines.Lab("plug", manager)).OrFail();
            await OnAsync(manager, "systemctl start skepd");
        }
        foreach (var manager in Managers)
            await Eventually.SeeAsync($"a whole cluster on {manager}", 60, () => ProblemsAsync(manager), found => found.Length == 0);
    }

    private async Task<string[]> ProblemsAsync(string manager)
    {
        try
        {
            var nodes = (await ListAsync("/nodes", manager)).Where(node => (string?)node!["Status"]!["State"] != "ready"
                || (string?)node["ManagerStatus"]?["Reachability"] is not (null or "reachable"));
            var services = (await ListAsync("/services?status=true", manager))
                .Where(service => (string)service!["Spec"]!["Name"]! is "skep-images_store" or "skep-volumes_scheduler")
                .Where(service => (int)service!["ServiceStatus"]!["RunningTasks"]! != (int)service["ServiceStatus"]!["DesiredTasks"]!);
            return [.. nodes.Select(node => $"{node!["Description"]!["Hostname"]}"), .. services.Select(one => $"{one!["Spec"]!["Name"]}")];
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return [e.Message];
        }
    }

    private async Task UpAsync()
    {
        _path = await TestPrograms.PathWithComposeAsync();
        _machines = await Machines.Up(4, hasEngines: true);
        await OwnerAsync($"""
            skep up --accept-new-hosts --managers 3 root@{Machines.Address("m[1:4]")}
            skep access grant {Admin} --role admin --pem {Admin}
            skep image up
            skep volume enable-backups --yes --to node:m4 --key-file key
            mkdir shop; cp /bin/busybox shop; ln -s busybox shop/sh
            """);
        var grant = await OwnerAsync($"skep access grant {Deployer} --project shop --pem {Machines.Home}/{Deployer} --json");
        Granted = JsonNode.Parse(grant)!["environment"]!.AsObject();
        (await Machines.Lab("image", "m1", "m2", "m3", "m4")).OrFail();
        await File.WriteAllTextAsync($"{Machines.Home}/shop/compose.yaml", Compose);
        await File.WriteAllTextAsync($"{Machines.Home}/shop/Dockerfile",
            "FROM scratch\nCOPY busybox sh /bin/\nCOPY version /\nCMD [\"busybox\", \"sleep\", \"1d\"]\n");
        await EditAsync();
    }
}
