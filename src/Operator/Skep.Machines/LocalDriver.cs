namespace Skep.Machines;

/// <summary>Small machines with real engines on this machine, made by the script lab/machines of a clone.</summary>
internal static class LocalDriver
{
    public static readonly IReadOnlyList<MachineSetting> Settings = [new("clone"), new("lab", "90"), new("image", "docker")];

    private const string Script = "lab/machines";

    /// <exception cref="CommandException">The script is not there.</exception>
    public static IMachineDriver Open(DriverSettings settings)
    {
        var clone = settings.Find("clone") ?? FindClone();
        if (clone is null || !File.Exists(Path.Combine(clone, Script)))
            throw new CommandException(
                $"the local driver needs {Script} from Skep's "
                + $"source{(clone is null ? "" : $", which is not in {clone}")}. Run skep in a git clone of it, or "
                + "name that directory with the setting clone");
        if (!int.TryParse(settings["lab"], NumberStyles.None, CultureInfo.InvariantCulture, out var lab) || lab is < 50 or > 99)
            throw new CommandException($"invalid lab '{settings["lab"]}' for the local driver: use a number from 50 to 99");
        string Run(string arguments) => $"LAB={lab} exec '{Path.GetFullPath(Path.Combine(clone, Script)).Replace("'", "'\\''", StringComparison.Ordinal)}' {arguments}";
        var commands = MachineTemplate.Empty
            .With("create", Run("make \"$SKEP_NAME\""))
            .With("list", Run("list"))
            .With("delete", Run("remove \"$SKEP_ID\""))
            .With("power-on", Run("start \"$SKEP_ID\""))
            .With("power-off", Run("shutdown \"$SKEP_ID\""))
            .With("image", settings["image"])
            .With("ssh_identity", $"/tmp/skep-machines{lab}/id_ed25519");
        return new CommandDriver(new DriverSettings("local", CommandDriver.Settings, commands, environment: _ => null));
    }

    /// <summary>The folder in which skep was started, or one above.</summary>
    private static string? FindClone()
    {
        for (var folder = Directory.GetCurrentDirectory(); folder is not null; folder = Path.GetDirectoryName(folder))
        {
            if (File.Exists(Path.Combine(folder, Script)))
                return folder;
        }
        return null;
    }
}
