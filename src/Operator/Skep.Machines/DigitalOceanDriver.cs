using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Skep.Machines;

/// <summary>Droplets of DigitalOcean.</summary>
internal sealed partial class DigitalOceanDriver : IMachineDriver
{
    public static readonly IReadOnlyList<MachineSetting> Settings =
    [
        new("access-token") { IsSecret = true },
        new("region", "nyc3"),
        new("image", "debian-13-x64"),
        new("size", "s-1vcpu-2gb"),
        new("ssh_user", "root"),
        new("ssh_port"),
        new("ssh_key_fingerprint"),
        new("ssh_identity"),
        new("api_url", "https://api.digitalocean.com"),
    ];

    private const int NamesPerCall = 10;
    private const int PerPage = 200;
    private const int MostPages = 200;
    private const int MostRounds = 8;
    private const int MostFailures = 3;
    private static readonly TimeSpan UsualPause = TimeSpan.FromSeconds(1);

    private readonly DriverSettings _settings;
    private readonly TimeSpan _pause;
    private readonly DigitalOceanApi _api;

    /// <summary>Lists show them for a while yet.</summary>
    private readonly ConcurrentDictionary<string, bool> _destroyed = new();

    /// <param name="handler">Answers instead of the network; null for the network.</param>
    /// <param name="pause">What all waits are made of; null for what suits the real API.</param>
    public DigitalOceanDriver(DriverSettings settings, HttpMessageHandler? handler = null, TimeSpan? pause = null)
    {
        _settings = settings;
        _pause = pause ?? UsualPause;
        Login = (settings["ssh_user"], settings.Port("ssh_port"));
        _api = new DigitalOceanApi(settings["api_url"], settings["access-token"], handler, _pause);
    }

    public (string User, int? Port) Login { get; }

    public string? Identity => _settings.Find("ssh_identity");

    public Task<IReadOnlyDictionary<string, string>> CreateAsync(MachineOrder order, CancellationToken cancellation)
    {
        if (order.Names.FirstOrDefault(name => !HostName().IsMatch(name)) is { } wrong)
            throw new CommandException($"invalid machine name '{wrong}': use letters, digits, dashes and dots");
        // DigitalOcean leaves them out of lists by tag, so they would be ordered again and again, and never destroyed.
        if ((order.Size ?? _settings["size"]) is var size && size.StartsWith("gpu-", StringComparison.OrdinalIgnoreCase))
            throw new CommandException($"GPU droplets such as {size} are not supported. Create them by hand, and add them with skep up");
        return new Fulfilment(this, order, new Ordering(NamesPerCall, MostRounds, _pause * 5), (names, stop) => MakeAsync(order, names, stop)).RunAsync(cancellation);
    }

    public async Task<IReadOnlyList<Machine>> ListAsync(string? tag, CancellationToken cancellation)
    {
        var droplets = new Dictionary<long, Droplet>();
        for (var page = 1; page <= MostPages; page++)
        {
            var answer = await _api.GetAsync($"v2/droplets?per_page={PerPage}&page={page}{(tag is null ? "" : $"&tag_name={Uri.EscapeDataString(tag)}")}", DigitalOceanJson.Default.DropletsAnswer, cancellation);
            // What is made or destroyed meanwhile moves the others between the pages.
            foreach (var droplet in answer.Droplets)
                droplets[droplet.Id] = droplet;
            if (answer.Links?.Pages?.Next is null)
                break;
        }
        return [.. droplets.Values.Select(MachineOf).Where(machine => !_destroyed.ContainsKey(machine.Id))];
    }

    public async Task DestroyAsync(Machine machine, CancellationToken cancellation)
    {
        for (var poller = new Poller(TimeProvider.System) { Interval = _pause * 2 }; ; await poller.NextAsync(cancellation))
        {
            try
            {
                await _api.DeleteAsync($"v2/droplets/{machine.Id}", cancellation);
                // While a machine is being made, this may have had no effect.
                if (machine.State != MachineState.New || await IsGoneAsync(machine, cancellation))
                    break;
            }
            catch (RefusalException e) when (IsBusy(e) && poller.Elapsed < _pause * 600)
            {
                // Something else is going on with it.
            }
            if (poller.Elapsed >= _pause * 600)
                throw new CommandException(
                    $"{machine.Name} could not be destroyed, and is still billed. See "
                    + $"https://cloud.digitalocean.com/droplets/{machine.Id}");
        }
        _destroyed[machine.Id] = true;
    }

    /// <summary>A machine may ignore that it shall shut down. Then its power is cut.</summary>
    public Task PowerAsync(Machine machine, bool on, CancellationToken cancellation) => on
        ? ReachAsync(machine, "powered on", droplet => droplet.Status == "active", _ => new JsonObject { ["type"] = "power_on" }, cancellation)
        : ReachAsync(machine, "powered off", droplet => droplet.Status == "off", elapsed => new JsonObject { ["type"] = elapsed < _pause * 60 ? "shutdown" : "power_off" }, cancellation);

    /// <summary>The disk stays as it is, so that the machine can become smaller again.</summary>
    public Task ResizeAsync(Machine machine, string size, CancellationToken cancellation) =>
        ReachAsync(machine, $"resized to {size}", droplet => droplet.SizeSlug == size, _ => new JsonObject { ["type"] = "resize", ["size"] = size, ["disk"] = false }, cancellation);

    public async Task<string?> PriceAsync(string size, CancellationToken cancellation)
    {
        for (var page = 1; page <= MostPages; page++)
        {
            var answer = await _api.GetAsync($"v2/sizes?per_page={PerPage}&page={page}", DigitalOceanJson.Default.SizesAnswer, cancellation);
            if (answer.Sizes.FirstOrDefault(other => other.Slug == size) is { } found)
                return string.Create(CultureInfo.InvariantCulture, $"${found.PriceHourly:0.#####}");
            if (answer.Links?.Pages?.Next is null)
                break;
        }
        return null;
    }

    public void Dispose() => _api.Dispose();

    private async Task<IReadOnlyDictionary<string, string?>> MakeAsync(MachineOrder order, IReadOnlyList<string> names, CancellationToken cancellation)
    {
        var image = order.Image ?? _settings["image"];
        var answer = await _api.PostAsync("v2/droplets", new JsonObject
        {
            ["names"] = Array(names),
            ["region"] = order.Region ?? _settings["region"],
            ["size"] = order.Size ?? _settings["size"],
            // Images of one's own have numbers instead of names.
            ["image"] = long.TryParse(image, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : image,
            ["ssh_keys"] = Array(_settings.Find("ssh_key_fingerprint")?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? []),
            ["tags"] = Array([order.Tag]),
        }, DigitalOceanJson.Default.DropletsAnswer, cancellation);
        return answer.Droplets.DistinctBy(droplet => droplet.Name).ToDictionary(droplet => droplet.Name, droplet => (string?)MachineOf(droplet).Id);
    }

    /// <summary>Asks for an action until the machine is as wanted. So it does not matter which answers get lost.</summary>
    /// <param name="action">What to ask for after so much time.</param>
    private async Task ReachAsync(Machine machine, string goal, Func<Droplet, bool> isReached, Func<TimeSpan, JsonObject> action, CancellationToken cancellation)
    {
        var failures = 0;
        for (var poller = new Poller(TimeProvider.System) { Interval = _pause }; poller.Elapsed < _pause * 600
            && failures < MostFailures; await poller.NextAsync(cancellation))
        {
            if (isReached((await _api.GetAsync($"v2/droplets/{machine.Id}", DigitalOceanJson.Default.DropletAnswer, cancellation)).Droplet))
                return;
            try
            {
                var begun = (await _api.PostAsync($"v2/droplets/{machine.Id}/actions", action(poller.Elapsed),
                    DigitalOceanJson.Default.ActionAnswer, cancellation)).Action;
                while (begun.Status == "in-progress" && poller.Elapsed < _pause * 600)
                {
                    await Task.Delay(_pause * 3, cancellation);
                    begun = (await _api.GetAsync($"v2/actions/{begun.Id}", DigitalOceanJson.Default.ActionAnswer, cancellation)).Action;
                }
                if (begun.Status == "errored")
                    failures++;
            }
            catch (Exception e) when (e is LostAnswerException || (e is RefusalException refusal && IsBusy(refusal)))
            {
                // It may have begun all the same, or something else is going on with the machine: look again.
            }
        }
        throw new CommandException(
            $"{machine.Name} could not be {goal}. See https://cloud.digitalocean.com/droplets/{machine.Id}");
    }

    private async Task<bool> IsGoneAsync(Machine machine, CancellationToken cancellation)
    {
        try
        {
            await _api.GetAsync($"v2/droplets/{machine.Id}", DigitalOceanJson.Default.DropletAnswer, cancellation);
            return false;
        }
        catch (RefusalException e) when (e.Status == System.Net.HttpStatusCode.NotFound)
        {
            return true;
        }
    }

    private static bool IsBusy(RefusalException refusal) => refusal.Message.Contains("pending event", StringComparison.OrdinalIgnoreCase);

    private static JsonArray Array(IEnumerable<string> values) => [.. values.Select(value => (JsonNode)value)];

    private static Machine MachineOf(Droplet droplet)
    {
        string? Address(string type) => droplet.Networks?.V4?.FirstOrDefault(network => network.Type == type)?.IpAddress;
        return new Machine(droplet.Id.ToString(CultureInfo.InvariantCulture), droplet.Name, droplet.Status switch { "new" => MachineState.New, "active" => MachineState.Active, _ => MachineState.Off }, Address("public") ?? Address("private"))
        {
            PrivateAddress = Address("private"),
            Created = droplet.CreatedAt,
            Region = droplet.Region?.Slug ?? "",
            Size = droplet.SizeSlug ?? "",
            Image = droplet.Image?.Slug ?? droplet.Image?.Id?.ToString(CultureInfo.InvariantCulture) ?? "",
            Tags = droplet.Tags ?? [],
        };
    }

    /// <summary>The names that the API takes.</summary>
    [GeneratedRegex(@"^[a-zA-Z0-9]([a-zA-Z0-9.-]{0,251}[a-zA-Z0-9])?\z")]
    private static partial Regex HostName();
}
