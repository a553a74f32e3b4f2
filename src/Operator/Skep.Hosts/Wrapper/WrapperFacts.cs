using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Skep.Docker.Grants;

namespace Skep.Hosts.Wrapper;

public enum WrapperState
{
    Working,

    /// <summary>It grants nothing. Its scripts remain for the containers that were created through them.</summary>
    Disabled,

    /// <summary>daemon.json cannot be parsed.</summary>
    InvalidSettings,

    /// <summary>Containers that use the script cannot be started, entered or stopped.</summary>
    MissingScript,

    /// <summary>daemon.json has lost a runtime that containers have, so they cannot start again.</summary>
    MissingEntry,

    /// <summary>The engine has another default runtime, or will after a restart.</summary>
    NotDefault,

    BrokenProgram,

    /// <summary>The script was edited, or is that of other settings or of another version.</summary>
    OutdatedScript,
}

/// <summary>The runtime wrapper of a host, and the devices that it can grant.</summary>
public sealed record WrapperFacts(WrapperState State)
{
    /// <summary>That of the system image from which its skep is.</summary>
    public string? Tag { get; init; }

    /// <summary>The wrappers that containers have as their runtime.</summary>
    public IReadOnlyList<string> Used { get; init; } = [];

    /// <summary>The services whose running containers have a grant.</summary>
    public IReadOnlyList<string> Services { get; init; } = [];

    /// <summary>Those that its node is to have.</summary>
    public IReadOnlyList<HostLabel> Labels { get; init; } = [HostLabel.Wrapper];

    /// <summary>Whether nvidia-smi fails, as it does between an upgrade of the driver and the next boot.</summary>
    public bool AreGpusUnknown { get; init; }

    public bool IsEnabled => State != WrapperState.Disabled;

    /// <returns>Null if the host has no wrapper.</returns>
    internal static WrapperFacts? Parse(HostOutput output)
    {
        if (output["wrapper.settings"] is not { } settings)
            return null;
        string[] Words(string key) => output.Items($"wrapper.{key}");
        var devices = Words("devices").SelectMany(WithFolders).Concat(Words("links")).Select(HostLabel.OfDevice).OfType<HostLabel>();
        var facts = new WrapperFacts(WrapperState.InvalidSettings)
        {
            Tag = output["wrapper.program"],
            Used = [.. Words("used").Where(WrapperSettings.IsWrapper)],
            AreGpusUnknown = output.Has("wrapper.driver"),
            Services = Words("services"),
            Labels = [HostLabel.Wrapper, .. Words("gpus").Select(HostLabel.OfGpu).Concat(devices).DistinctBy(label => label.Name)],
        };
        try
        {
            var file = EngineFile.Parse(Encoding.UTF8.GetString(Convert.FromBase64String(settings)));
            return facts with { State = facts.StateOf(file, output["wrapper.default"], Words("scripts")) };
        }
        catch (Exception e) when (e is CommandException or FormatException)
        {
            return facts;
        }
    }

    /// <param name="running">The default runtime of the running engine; null if it is stopped.</param>
    /// <param name="scripts">Each as NAME:SHA256.</param>
    private WrapperState StateOf(JsonObject settings, string? running, string[] scripts)
    {
        var name = WrapperSettings.NameIn(settings);
        string[] defaults = [WrapperSettings.DefaultIn(settings), running ?? WrapperSettings.DefaultIn(settings)];
        if (Tag is null && !defaults.Any(WrapperSettings.IsWrapper))
            return WrapperState.Disabled;
        if (defaults.Where(WrapperSettings.IsWrapper).Except(scripts.Select(script => script.Split(':')[0])).Any())
            return WrapperState.MissingScript;
        if (Used.Concat(defaults.Where(WrapperSettings.IsWrapper)).Except(WrapperSettings.NamesIn(settings)).Any())
            return WrapperState.MissingEntry;
        if (defaults.Any(runtime => runtime != name))
            return WrapperState.NotDefault;
        if (Tag is null or "broken")
            return WrapperState.BrokenProgram;
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(WrapperSettings.ScriptFor(settings, name) ?? ""));
        return scripts.Contains($"{name}:{Convert.ToHexStringLower(hash)}") ? WrapperState.Working : WrapperState.OutdatedScript;
    }

    /// <summary>A service may ask for a whole folder, such as /dev/dri. The links in it do not count.</summary>
    private static IEnumerable<string> WithFolders(string path) =>
        Enumerable.Range(1, path.Length).Where(end => end == path.Length || path[end] == '/').Select(end => path[..end]);
}
