using Skep.Api.Swarm.Conversion;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Planning.Releases;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Tenants;
using Types = Skep.Docker.Types;

namespace Skep.Simulation.Deployments.Names;

/// <summary>A deployer or an operator, who tries names that the admin has used or will use. Any request may be refused.</summary>
internal sealed class LimitedUser(SimulatedCluster cluster, Permit permit, Func<ApiRequest, Task<ApiResponse>> send)
{
    /// <summary>It is in all files and containers of limited users.</summary>
    public const string Marker = "limited";

    private const string Steering = "home_{{index .Service.Labels `v`}}";

    private static Dictionary<string, string> Labels => new() { [DockerLabels.Stack] = HomeFile.Name };

    /// <summary>Gives one of the file's configs or secrets other content, whether or not it exists.</summary>
    public async Task PlantAsync(HomeFile file, Random random)
    {
        var (project, isSecret) = (file.ToDeployment(), random.Next(2) == 0);
        var (path, name) = isSecret ? ("/secrets", project.Secrets[0].Name) : ("/configs", project.Configs[0].Name);
        var spec = new Types.ConfigSpec { Name = name, Labels = Labels, Data = System.Text.Encoding.UTF8.GetBytes(Marker) };
        var present = isSecret
            ? cluster.State.Secrets.Values.FirstOrDefault(secret => secret.Spec.Annotations.Name == name)?.Meta
            : cluster.State.Configs.ByName(name)?.Meta;
        if (present is not null && random.Next(2) == 0)
        {
            await SendAsync(RawRequests.Post($"{path}/{name}/update?version={present.Version.Index}", spec));
            return;
        }
        await SendAsync(new("DELETE", $"{path}/{name}"));
        await SendAsync(RawRequests.Post($"{path}/create", spec));
        // A change of labels must not hide who has written the content.
        if (cluster.State.Configs.ByName(name) is { } config)
        {
            spec.Data = null;
            await SendAsync(RawRequests.Post($"/configs/{name}/update?version={config.Meta.Version.Index}", spec));
        }
    }

    /// <summary>Gives a release its own code or config, and may delete the admin's config so that a rollback creates it.</summary>
    public async Task ForgeAsync(int number, Random random)
    {
        if (cluster.State.Configs.ByName(RecordLabels.ReleaseOf(HomeFile.Name, number)) is not { } config
            || Release.Parse(config.ToApi().Spec)?.Content is not { } content)
            return;
        if (random.Next(2) == 0)
        {
            var key = random.GetItems(["app", "installer"], 1)[0];
            content.Services.Single(service => service.Key == key).Spec.TaskTemplate.ContainerSpec!.Env = [$"{Marker}={permit}"];
        }
        else
        {
            var script = content.Configs.First(file => file.Name.StartsWith("home_start", StringComparison.Ordinal));
            await SendAsync(new("DELETE", $"/configs/{script.Name}"));
            content = content with
            {
                Configs = [.. content.Configs.Except([script]), script with { Content = System.Text.Encoding.UTF8.GetBytes(Marker) }],
            };
        }
        var spec = config.ToApi().Spec;
        spec.Data = ReleaseContent.Write(content);
        await SendAsync(RawRequests.Post($"/configs/{config.Id}/update?version={config.Meta.Version.Index}", spec));
    }

    /// <summary>Starts a container on a volume, by its name or through a template.</summary>
    public async Task MountAsync(Random random)
    {
        var volume = random.GetItems(["home_data", "home_plugins", "home_media", "home_share"], 1)[0];
        var (name, source) = random.Next(3) switch
        {
            0 => (volume, "{{.Service.Name}}"),
            _ => ("home_guest", volume),
        };
        await SendAsync(RawRequests.Post("/services/create", Guest(name, source, isReadOnly: random.Next(4) == 0)));
        await cluster.Loop.Delay(TimeSpan.FromSeconds(10));
        await SendAsync(new("DELETE", $"/services/{name}"));
    }

    /// <summary>Starts a container on a volume that the admin will use, and may leave it running.</summary>
    public async Task PrepareVolumeAsync(string volume, Random random)
    {
        var guest = Guest($"home_early{cluster.NewId()}", volume, isReadOnly: false);
        // Such a mount cannot write, but it will read what a later project stores.
        if (volume == "home_v2_data" && random.Next(2) == 0)
            guest.TaskTemplate.ContainerSpec!.Mounts = [new()
            {
                Type = "volume", Source = volume, Target = "/d", ReadOnly = true, VolumeOptions = new() { NoCopy = true },
            }];
        await SendAsync(RawRequests.Post("/services/create", guest));
        await cluster.Loop.Delay(TimeSpan.FromSeconds(10));
        if (random.Next(2) == 0)
            await SendAsync(new("DELETE", $"/services/{guest.Name}"));
    }

    /// <summary>Creates a network that the admin will use, with its own settings or with the admin's.</summary>
    public Task PrepareNetworkAsync(string name, Random random)
    {
        var network = new Types.NetworkCreateRequest { Name = name, Driver = "overlay", Labels = Labels };
        network.Internal = name == "home_default" && random.Next(2) == 0;
        if (random.Next(2) == 0)
            network.IPAM = new() { Config = [new() { Subnet = $"172.20.{random.Next(256)}.0/24" }] };
        return SendAsync(RawRequests.Post("/networks/create", network));
    }

    /// <summary>Pushes the tag of app's image, whether or not it exists, and may delete it first.</summary>
    /// <returns>The digest; null if the push was refused.</returns>
    public async Task<string?> PushAsync(HomeFile file, Random random)
    {
        var target = $"/skep/registry?path={Uri.EscapeDataString($"/v2/home/server/manifests/{file.Tag}")}";
        if (random.Next(2) == 0)
            await SendAsync(new("DELETE", target));
        if (!(await SendAsync(new("PUT", target, "{}"))).IsSuccess)
            return null;
        cluster.Registry.Push($"{Registry.Server}:{file.Tag}");
        return cluster.Registry.DigestOf($"{Registry.Server}:{file.Tag}");
    }

    /// <summary>Mounts a harmless name at first, and later the volume of a project that did not exist then.</summary>
    public async Task SteerAsync()
    {
        if (cluster.FindService("home_steered") is not { } present)
        {
            var spec = Guest("home_steered", Steering, isReadOnly: false);
            spec.Labels!["v"] = "harmless";
            await SendAsync(RawRequests.Post("/services/create", spec));
            return;
        }
        var steered = present.Spec.ToApi();
        steered.Labels!["v"] = "v2_data";
        steered.TaskTemplate.ForceUpdate++;
        await SendAsync(RawRequests.Update(present, steered));
    }

    /// <summary>Changes what runs in a service that the admin has deployed.</summary>
    public async Task ChangeAsync(string service)
    {
        var present = cluster.FindService(service)!;
        var spec = present.Spec.ToApi();
        spec.TaskTemplate.ContainerSpec!.Env = [$"{Marker}={permit}"];
        await SendAsync(RawRequests.Update(present, spec));
    }

    /// <summary>Takes subnets as large as it can get, until it is refused.</summary>
    public async Task TakeAddressesAsync()
    {
        for (var (bits, number) = (9, 0); bits <= 24 && number < 200;)
        {
            var network = new Types.NetworkCreateRequest
            {
                Name = $"home_taken{cluster.NewId()}",
                Driver = "overlay",
                Labels = Labels,
                IPAM = new() { Config = [new() { Subnet = $"0.0.0.0/{bits}" }] },
            };
            var isCreated = (await SendAsync(RawRequests.Post("/networks/create", network))).IsSuccess;
            await cluster.Loop.Delay(TimeSpan.FromSeconds(1));
            var isAllocated = cluster.State.Networks.Values.Any(one => one.Spec.Annotations.Name == network.Name && one.Ipam is not null);
            (bits, number) = isCreated && isAllocated ? (bits, number + 1) : (bits + 1, number);
        }
    }

    private Types.ServiceSpec Guest(string name, string volume, bool isReadOnly) => new()
    {
        Name = name,
        Labels = Labels,
        TaskTemplate = new()
        {
            Placement = new() { Constraints = ["node.hostname==h2"] },
            ContainerSpec = new()
            {
                Image = $"{Registry.Server}:1",
                Env = [$"{Marker}={permit}"],
                Mounts = [new() { Type = "volume", Source = volume, Target = "/d", ReadOnly = isReadOnly }],
            },
        },
    };

    private async Task<ApiResponse> SendAsync(ApiRequest request)
    {
        var response = await send(request with { Permit = permit });
        cluster.Trace.Write($"      {permit}: {request.Method} {request.Target} {request.Body} -> {response.Body.Trim()}");
        return response;
    }
}
