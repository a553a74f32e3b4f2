using Skep.Client;
using Skep.Lab.Cloud;
using Skep.Machines;
using Xunit;

namespace Skep.UnitTests.Machines;

/// <summary>The driver against the stub of its API. Waits are short, so that bad luck costs milliseconds.</summary>
public class DigitalOceanDriverTests
{
    private const string Token = "dop_v1_secret";
    private const string Tag = "skep-test";
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly CloudOptions Quick = new() { Boot = TimeSpan.FromMilliseconds(50), Lag = TimeSpan.FromMilliseconds(50), CallsPerSecond = 10_000 };

    [Fact]
    public async Task Each_of_many_names_gets_one_machine_though_calls_fail()
    {
        // Lists are older than the driver waits for after a lost answer, so it makes some machines twice.
        await using var cloud = Cloud(Quick with { Failures = 0.05, Dead = 10, Lag = TimeSpan.FromMilliseconds(250) });
        using var driver = Open(cloud);
        Assert.Empty(await driver.CreateAsync(Order(500), default));
        Assert.Equal(Order(500).Names.Order(), cloud.Machines.Select(machine => machine.Machine.Name).Order());
        var machines = await Eventually.SeeAsync("490 machines that have booted", 30, () => driver.ListAsync(Tag, default), machines => machines.Count(machine => machine.State == MachineState.Active) == 490);
        Assert.Equal(10, machines.Count(machine => machine is { State: MachineState.New, Address: null }));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task An_order_that_was_cut_off_can_be_given_again(int seed)
    {
        await using var cloud = Cloud(Quick with { Failures = 0.1, Seed = seed });
        using (var driver = Open(cloud))
        using (var cut = new CancellationTokenSource())
        {
            var order = driver.CreateAsync(Order(100), cut.Token);
            await Eventually.TrueAsync(() => cloud.Machines.Count >= seed * 20);
            await cut.CancelAsync();
            await Record.ExceptionAsync(() => order);
            await Eventually.EqualAsync(0, () => cloud.CallsUnderWay);
        }
        using var next = Open(cloud);
        Assert.Empty(await next.CreateAsync(Order(100), default));
        Assert.Equal(Order(100).Names.Order(), cloud.Machines.Select(machine => machine.Machine.Name).Order());
    }

    [Fact]
    public async Task Machines_that_exist_are_not_made_again_and_those_of_others_are_left_alone()
    {
        await using var cloud = Cloud(Quick);
        using var driver = Open(cloud);
        await driver.CreateAsync(Order(3) with { Tag = "other" }, default);
        await driver.CreateAsync(Order(5), default);
        await driver.CreateAsync(Order(12), default);
        Assert.Equal(3 + 12, cloud.Machines.Count);
        Assert.Equal(12, (await driver.ListAsync(Tag, default)).Count);
        Assert.Equal(15, (await driver.ListAsync(null, default)).Count);
    }

    [Fact]
    public async Task A_droplet_that_no_list_would_show_is_not_ordered()
    {
        await using var cloud = Cloud(Quick);
        using var driver = Open(cloud);
        var refusal = await Assert.ThrowsAsync<CommandException>(() => driver.CreateAsync(Order(1) with { Size = "gpu-h100x1-80gb" }, default));
        Assert.Contains("GPU droplets", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(cloud.Machines);
    }

    [Fact]
    public async Task A_machine_is_destroyed_also_while_it_is_being_made()
    {
        await using var cloud = Cloud(Quick with { Boot = TimeSpan.FromMilliseconds(300), Lag = TimeSpan.Zero });
        using var driver = Open(cloud);
        await driver.CreateAsync(Order(1), default);
        await driver.DestroyAsync(Assert.Single(await driver.ListAsync(Tag, default)), default);
        Assert.Empty(cloud.Machines);
    }

    [Fact]
    public async Task A_machine_is_switched_off_resized_switched_on_and_destroyed_though_calls_fail()
    {
        await using var cloud = Cloud(Quick with { Failures = 0.2 });
        using var driver = Open(cloud);
        await driver.CreateAsync(Order(1) with { Region = "sgp1" }, default);
        var machine = (await Eventually.SeeAsync("an active machine", 30, () => driver.ListAsync(Tag, default), machines => machines is [{ State: MachineState.Active }])).Single();
        Assert.Equal(("10.0.0.1", "sgp1", "s-1vcpu-2gb", "debian-13-x64"), (machine.Address, machine.Region, machine.Size, machine.Image));
        await driver.PowerAsync(machine, on: false, default);
        Assert.Equal("off", cloud.Machines.Single().Status);
        await driver.ResizeAsync(machine, "s-2vcpu-4gb", default);
        await driver.PowerAsync(machine, on: true, default);
        Assert.Equal(("s-2vcpu-4gb", "active"), (cloud.Machines.Single().Machine.Size, cloud.Machines.Single().Status));
        await driver.DestroyAsync(machine, default);
        Assert.Empty(cloud.Machines);
        // The provider's own list still shows it.
        Assert.Empty(await driver.ListAsync(Tag, default));
    }

    [Fact]
    public async Task A_rate_that_is_exceeded_is_waited_for()
    {
        await using var cloud = Cloud(Quick with { CallsPerSecond = 5 });
        using var driver = Open(cloud);
        Assert.Empty(await driver.CreateAsync(Order(60), default));
        Assert.Equal(60, cloud.Machines.Count);
    }

    [Fact]
    public async Task What_the_account_may_not_have_is_refused_by_name()
    {
        await using var cloud = Cloud(Quick with { Limit = 20 });
        using var driver = Open(cloud);
        var refused = await driver.CreateAsync(Order(50), default);
        Assert.Equal(30, refused.Count);
        Assert.All(refused.Values, reason => Assert.Contains("droplet_limit_increase", reason, StringComparison.Ordinal));
        Assert.Empty(refused.Keys.Intersect(cloud.Machines.Select(machine => machine.Machine.Name)));
    }

    [Fact]
    public async Task A_wrong_token_is_explained_and_not_shown()
    {
        await using var cloud = new DigitalOceanStub(Quick, new FakeHost(), "another");
        using var driver = Open(cloud);
        var error = await Assert.ThrowsAsync<RefusalException>(() => driver.ListAsync(null, default));
        Assert.Contains("set DIGITALOCEAN_ACCESS_TOKEN", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Token, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_order_that_is_wrong_makes_nothing()
    {
        await using var cloud = Cloud(Quick);
        using var driver = Open(cloud);
        Assert.Contains("invalid region", (await Assert.ThrowsAsync<CommandException>(() => driver.CreateAsync(Order(30) with { Region = "mars1" }, default))).Message, StringComparison.Ordinal);
        Assert.Contains("'a b'", (await Assert.ThrowsAsync<CommandException>(() => driver.CreateAsync(new MachineOrder(["a b"], Tag), default))).Message, StringComparison.Ordinal);
        Assert.Empty(cloud.Machines);
    }

    [Fact]
    public async Task An_image_that_was_withdrawn_is_refused_with_the_setting_to_change()
    {
        await using var cloud = Cloud(Quick);
        using var driver = Open(cloud);
        var order = Order(1) with { Image = "debian-12-x64" };
        var refusal = await Assert.ThrowsAsync<CommandException>(() => driver.CreateAsync(order, default));
        Assert.Contains("the setting 'image'", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(cloud.Machines);
    }

    [Fact]
    public async Task A_provider_that_is_down_is_named()
    {
        var cloud = Cloud(Quick);
        using var driver = Open(cloud);
        await cloud.DisposeAsync();
        Assert.Contains(cloud.Url.ToString(), (await Assert.ThrowsAsync<LostAnswerException>(() => driver.ListAsync(null, default))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prices_are_told()
    {
        await using var cloud = Cloud(Quick);
        using var driver = Open(cloud);
        Assert.Equal("$0.03571", await driver.PriceAsync("s-2vcpu-4gb", default));
        Assert.Null(await driver.PriceAsync("512mb", default));
    }

    [Theory]
    [InlineData("http://api.example.com")]
    [InlineData("api.example.com")]
    public void The_token_goes_only_over_encrypted_connections(string url) =>
        Assert.Throws<CommandException>(() => MachineDrivers.Open("digitalocean", MachineTemplate.Empty.With("access-token", Token).With("api_url", url), _ => null));

    private static DigitalOceanStub Cloud(CloudOptions options) => new(options, new FakeHost(), Token);

    private static DigitalOceanDriver Open(DigitalOceanStub cloud) =>
        new(new DriverSettings("digitalocean", DigitalOceanDriver.Settings, MachineTemplate.Empty.With("access-token", Token).With("api_url", cloud.Url.ToString()), _ => null), pause: Pause);

    private static MachineOrder Order(int count) => new([.. Enumerable.Range(1, count).Select(number => $"node{number}")], Tag);

    /// <summary>Each machine has an address at once.</summary>
    private sealed class FakeHost : ICloudHost
    {
        private int _last;

        public Task<string> BootAsync(CloudMachine machine, CancellationToken cancellation)
        {
            var number = Interlocked.Increment(ref _last);
            return Task.FromResult($"10.0.{number / 250}.{number % 250}");
        }

        public Task PowerOffAsync(CloudMachine machine, CancellationToken cancellation) => Task.CompletedTask;

        public Task DestroyAsync(CloudMachine machine, CancellationToken cancellation) => Task.CompletedTask;
    }
}
