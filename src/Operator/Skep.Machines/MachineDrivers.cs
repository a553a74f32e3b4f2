namespace Skep.Machines;

/// <summary>All drivers, by name.</summary>
public static class MachineDrivers
{
    private static readonly Dictionary<string, (IReadOnlyList<MachineSetting> Settings, Func<DriverSettings, IMachineDriver> Open)> Drivers = new()
    {
        ["digitalocean"] = (DigitalOceanDriver.Settings, settings => new DigitalOceanDriver(settings)),
        ["command"] = (CommandDriver.Settings, settings => new CommandDriver(settings)),
        ["ssh"] = (SshDriver.Settings, settings => new SshDriver(settings)),
        ["local"] = (LocalDriver.Settings, LocalDriver.Open),
    };

    public static IReadOnlyCollection<string> Names => Drivers.Keys;

    /// <exception cref="CommandException">There is no such driver.</exception>
    public static IReadOnlyList<MachineSetting> SettingsOf(string driver) => Find(driver).Settings;

    /// <exception cref="CommandException">There is no such driver, or it does not know a setting.</exception>
    public static void Check(string driver, MachineTemplate template) => _ = new DriverSettings(driver, SettingsOf(driver), template, _ => null);

    /// <exception cref="CommandException">There is no such driver, or its settings are not what it needs.</exception>
    public static IMachineDriver Open(string driver, MachineTemplate template) => Open(driver, template, Environment.GetEnvironmentVariable);

    internal static IMachineDriver Open(string driver, MachineTemplate template, Func<string, string?> environment)
    {
        var (settings, open) = Find(driver);
        return open(new DriverSettings(driver, settings, template, environment));
    }

    private static (IReadOnlyList<MachineSetting> Settings, Func<DriverSettings, IMachineDriver> Open) Find(string driver) =>
        Drivers.TryGetValue(driver, out var found) ? found : throw new CommandException(
            $"unknown driver '{driver}'. Available: {string.Join(", ", Names)}");
}
