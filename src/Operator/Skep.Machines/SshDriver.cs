namespace Skep.Machines;

/// <summary>Hosts that exist already. They can be used by name, and nothing else is done with them.</summary>
internal sealed class SshDriver : IMachineDriver
{
    public static readonly IReadOnlyList<MachineSetting> Settings = [new("hosts"), new("ssh_user", "root"), new("ssh_port"), new("ssh_identity")];

    private readonly List<string> _hosts;

    public SshDriver(DriverSettings settings)
    {
        var targets = settings["hosts"].Split([' ', ',', '\n'], StringSplitOptions.RemoveEmptyEntries).SelectMany(HostPattern.Expand).ToList();
        if (targets.FirstOrDefault(target => target.User is not null || target.Port is not null) is { } own)
            throw new CommandException($"'{own}': the setting hosts of the driver ssh has names or addresses alone. Their user and port are the settings ssh_user and ssh_port");
        _hosts = [.. targets.Select(target => target.Host).Distinct()];
        Login = (settings["ssh_user"], settings.Port("ssh_port"));
        Identity = settings.Find("ssh_identity");
    }

    public (string User, int? Port) Login { get; }

    public string? Identity { get; }

    public Task<IReadOnlyDictionary<string, string>> CreateAsync(MachineOrder order, CancellationToken cancellation) => Task.FromResult<IReadOnlyDictionary<string, string>>(
        order.Names.Except(_hosts).ToDictionary(name => name, name => $"{name} is none of the hosts of the driver ssh: add it to the setting hosts"));

    public Task<IReadOnlyList<Machine>> ListAsync(string? tag, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<Machine>>([.. _hosts.Select(host => new Machine(host, host, MachineState.Active, host) { Tags = tag is null ? [] : [tag] })]);

    public Task DestroyAsync(Machine machine, CancellationToken cancellation) => throw new CommandException($"{machine.Name} is a host of your own: skep does not destroy it. Remove it from the setting hosts");

    public Task PowerAsync(Machine machine, bool on, CancellationToken cancellation) =>
        throw new CommandException(on ? $"{machine.Name} is a host of your own: switch it on yourself" : $"{machine.Name} is a host of your own: type ssh {Login.User}@{machine.Name} poweroff");

    public Task ResizeAsync(Machine machine, string size, CancellationToken cancellation) => throw new CommandException($"{machine.Name} is a host of your own: it has the size that it has");

    public Task<string?> PriceAsync(string size, CancellationToken cancellation) => Task.FromResult<string?>(null);

    public void Dispose()
    {
    }
}
