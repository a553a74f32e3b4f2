using System.Text.Json.Nodes;

namespace Skep.Lab.Cloud;

/// <summary>The machines behind <see cref="DigitalOceanStub"/>, with what became of each one and when. So old lists can be told.</summary>
internal sealed class DropletPark(CloudOptions options, ICloudHost host) : IAsyncDisposable
{
    private const string New = "new";
    private const string Active = "active";
    private const string Off = "off";
    private const string Gone = "gone";

    /// <summary>The names and their prices for an hour, in dollars.</summary>
    public static readonly IReadOnlyDictionary<string, double> Sizes = new Dictionary<string, double>
    {
        ["s-1vcpu-512mb-10gb"] = 0.00595,
        ["s-1vcpu-1gb"] = 0.00893,
        ["s-1vcpu-2gb"] = 0.01786,
        ["s-2vcpu-2gb"] = 0.02679,
        ["s-2vcpu-4gb"] = 0.03571,
        ["s-4vcpu-8gb"] = 0.07143,
        ["s-8vcpu-16gb"] = 0.14286,
        ["c-8"] = 0.25,
        ["c-16"] = 0.5,
        ["m-8vcpu-64gb"] = 0.5,
    };

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _end = new();
    private readonly Dictionary<long, Droplet> _droplets = [];
    private readonly Dictionary<long, DropletAction> _actions = [];
    private long _lastId = 400_000_000;
    private int _dead;

    /// <summary>One of the machines, and its history.</summary>
    private sealed class Droplet(CloudMachine machine, string image, IReadOnlyList<string> tags, bool isDead)
    {
        public CloudMachine Machine { get; set; } = machine;

        public string Image { get; } = image;

        public IReadOnlyList<string> Tags { get; } = tags;

        /// <summary>It never comes up.</summary>
        public bool IsDead { get; } = isDead;

        public string? Address { get; set; }

        /// <summary>An action is under way, so no other one may begin.</summary>
        public bool IsBusy { get; set; } = true;

        public List<(DateTimeOffset Since, string Status)> History { get; } = [(DateTimeOffset.UtcNow, New)];

        public string Status => History[^1].Status;

        /// <summary>What is done with it for real, one after the other.</summary>
        public Task Work { get; set; } = Task.CompletedTask;

        public string? StatusAt(DateTimeOffset time) => History.LastOrDefault(entry => entry.Since <= time).Status;
    }

    private sealed class DropletAction(long id, string type, long machine)
    {
        public string Status { get; set; } = "in-progress";

        public JsonObject ToJson() => new() { ["id"] = id, ["status"] = Status, ["type"] = type, ["resource_id"] = machine, ["resource_type"] = "droplet" };
    }

    public IReadOnlyList<(CloudMachine Machine, string Status)> Now
    {
        get
        {
            lock (_gate)
                return [.. _droplets.Values.Where(droplet => droplet.Status != Gone).Select(droplet => (droplet.Machine, droplet.Status))];
        }
    }

    /// <returns>The new machines; null if they are more than the account may have.</returns>
    public IReadOnlyList<JsonObject>? Create(IReadOnlyList<string> names, string region, string size, string image, IReadOnlyList<string> tags)
    {
        lock (_gate)
        {
            var present = _droplets.Values.Where(droplet => droplet.Status != Gone).ToLookup(droplet => droplet.Machine.Name);
            if (present.Sum(same => same.Count()) + names.Count > options.Limit)
                return null;
            return [.. names.Select(name =>
            {
                // A second machine of a name shares the fate of the first, so that so many names stay dead whichever of the two is kept.
                var isDead = present[name].FirstOrDefault()?.IsDead ?? (_dead < options.Dead && _lastId % 5 == 2);
                if (isDead && !present[name].Any())
                    _dead++;
                var droplet = _droplets[++_lastId] = new Droplet(new CloudMachine(_lastId, name, region, size), image, tags, isDead);
                Begin(droplet, action: null, async () => await BootAsync(droplet));
                return ToJson(droplet, New);
            })];
        }
    }

    /// <summary>The machines as they were a while ago.</summary>
    public IReadOnlyList<JsonObject> List(string? tag)
    {
        var time = DateTimeOffset.UtcNow - options.Lag;
        lock (_gate)
        {
            return [.. _droplets.Values.Where(droplet => (tag is null || droplet.Tags.Contains(tag)) && droplet.StatusAt(time) is not (null or Gone))
                .OrderByDescending(droplet => droplet.Machine.Id).Select(droplet => ToJson(droplet, droplet.StatusAt(time)!))];
        }
    }

    public JsonObject? Find(long id)
    {
        lock (_gate)
            return _droplets.TryGetValue(id, out var droplet) && droplet.Status != Gone ? ToJson(droplet, droplet.Status) : null;
    }

    public JsonObject? FindAction(long id)
    {
        lock (_gate)
            return _actions.GetValueOrDefault(id)?.ToJson();
    }

    /// <returns>False if there is no such machine, and null while it is being made.</returns>
    public bool? Destroy(long id)
    {
        lock (_gate)
        {
            if (!_droplets.TryGetValue(id, out var droplet) || droplet.Status == Gone)
                return false;
            if (droplet is { Status: New, IsBusy: true })
                return null;
            Become(droplet, Gone);
            Begin(droplet, action: null, () => host.DestroyAsync(droplet.Machine, _end.Token));
            return true;
        }
    }

    /// <param name="isIgnored">Whether the machine does nothing when it is told to shut down.</param>
    /// <returns>The action, or why there is none.</returns>
    public (JsonObject? Action, string? Refusal) Act(long id, string type, string? size, bool isIgnored)
    {
        lock (_gate)
        {
            var droplet = _droplets[id];
            if (droplet.IsBusy)
                return (null, "Droplet already has a pending event.");
            if (type == "resize" && (size is null || !Sizes.ContainsKey(size)))
                return (null, "You specified an invalid size.");
            if (type == "resize" && droplet.Status != Off)
                return (null, "Droplet must be powered off before it can be resized.");
            Func<Task>? work = type switch
            {
                "power_on" => () => BootAsync(droplet),
                "shutdown" when isIgnored => () => Task.CompletedTask,
                "shutdown" or "power_off" => () => PowerOffAsync(droplet),
                "resize" => () => ResizeAsync(droplet, size!),
                _ => null,
            };
            if (work is null)
                return (null, "The action is unknown.");
            var action = _actions[++_lastId] = new DropletAction(_lastId, type, id);
            Begin(droplet, action, work);
            return (action.ToJson(), null);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task[] work;
        lock (_gate)
            work = [.. _droplets.Values.Select(droplet => droplet.Work)];
        await _end.CancelAsync();
        await Task.WhenAll(work);
        _end.Dispose();
    }

    /// <summary>Lets work on a machine begin as soon as the work before it is done. An action whose work fails is marked so.</summary>
    private void Begin(Droplet droplet, DropletAction? action, Func<Task> work)
    {
        var before = droplet.Work;
        droplet.IsBusy = true;
        droplet.Work = Task.Run(async () =>
        {
            await before;
            var status = "completed";
            try
            {
                await work();
            }
            catch (Exception e) when (e is CommandException or IOException or OperationCanceledException)
            {
                status = "errored";
            }
            lock (_gate)
            {
                droplet.IsBusy = false;
                action?.Status = status;
            }
        });
    }

    private async Task BootAsync(Droplet droplet)
    {
        await Task.Delay(options.Boot, _end.Token);
        if (droplet.IsDead || droplet.Status is Gone or Active)
            return;
        var address = await host.BootAsync(droplet.Machine, _end.Token);
        lock (_gate)
        {
            droplet.Address = address;
            Become(droplet, Active);
        }
    }

    private async Task PowerOffAsync(Droplet droplet)
    {
        await host.PowerOffAsync(droplet.Machine, _end.Token);
        lock (_gate)
            Become(droplet, Off);
    }

    private async Task ResizeAsync(Droplet droplet, string size)
    {
        await Task.Delay(options.Boot, _end.Token);
        lock (_gate)
            droplet.Machine = droplet.Machine with { Size = size };
    }

    /// <summary>What is gone stays gone.</summary>
    private static void Become(Droplet droplet, string status)
    {
        if (droplet.Status != Gone)
            droplet.History.Add((DateTimeOffset.UtcNow, status));
    }

    private static JsonObject ToJson(Droplet droplet, string status) => new()
    {
        ["id"] = droplet.Machine.Id,
        ["name"] = droplet.Machine.Name,
        ["status"] = status,
        ["created_at"] = $"{droplet.History[0].Since:yyyy-MM-ddTHH:mm:ssZ}",
        ["size_slug"] = droplet.Machine.Size,
        ["region"] = new JsonObject { ["slug"] = droplet.Machine.Region },
        ["image"] = new JsonObject { ["slug"] = droplet.Image },
        ["tags"] = new JsonArray([.. droplet.Tags.Select(tag => (JsonNode)tag)]),
        ["networks"] = new JsonObject
        {
            ["v4"] = droplet.Address is null ? [] : new JsonArray(
                new JsonObject { ["ip_address"] = droplet.Address, ["type"] = "private" },
                new JsonObject { ["ip_address"] = droplet.Address, ["type"] = "public" }),
        },
    };
}
