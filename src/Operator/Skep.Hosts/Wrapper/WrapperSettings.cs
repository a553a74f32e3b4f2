using System.Text.Json.Nodes;

namespace Skep.Hosts.Wrapper;

/// <summary>
/// The wrapper's entries in daemon.json. It wraps the default runtime, and has that one's name after a prefix, so nothing
/// else must remember the way back. Pure.
/// </summary>
internal static class WrapperSettings
{
    public const string Folder = "/usr/local/lib/skep-wrapper";
    public const string Prefix = "skep-";

    private const string Default = "default-runtime";
    private const string Runtimes = "runtimes";
    private const string Runc = "runc";

    /// <summary>The name of the wrapper as a runtime, and of its script.</summary>
    public static string NameIn(JsonObject settings) => Prefix + WrappedIn(settings);

    public static string DefaultIn(JsonObject settings) => $"{settings[Default]}" is [_, ..] name ? name : Runc;

    public static bool IsWrapper(string runtime) => runtime.StartsWith(Prefix, StringComparison.Ordinal);

    /// <param name="name">See <see cref="NameIn"/>.</param>
    /// <returns>Null if the wrapped runtime is a containerd shim, and no program.</returns>
    public static string? ScriptFor(JsonObject settings, string name)
    {
        var wrapped = name[Prefix.Length..];
        var entry = EntryOf(settings, wrapped);
        var path = wrapped is Runc or "io.containerd.runc.v2" ? Runc : $"{entry?["path"]}";
        if (path.Length == 0)
            return null;
        var command = (entry?["runtimeArgs"] as JsonArray ?? []).Select(argument => $"{argument}").Prepend(path);
        var nvidia = EntryOf(settings, "nvidia")?["path"]?.ToString() ?? "nvidia-container-runtime";
        return HostScripts.Resource("wrapper.sh")
            .Replace("NVIDIA_RUNTIME", ShellWord.Quote(nvidia), StringComparison.Ordinal)
            .Replace("WRAPPED_RUNTIME", string.Join(' ', command.Select(ShellWord.Quote)), StringComparison.Ordinal);
    }

    /// <summary>The wrappers that the engine knows. There are several once its default runtime has changed.</summary>
    public static List<string> NamesIn(JsonObject settings) =>
        [.. (settings[Runtimes] as JsonObject ?? []).Select(runtime => runtime.Key).Where(IsWrapper)];

    /// <param name="used">The runtimes of existing containers, which cannot start without their entries.</param>
    public static void Enable(JsonObject settings, IEnumerable<string> used)
    {
        if (settings[Runtimes] is not JsonObject runtimes)
            settings[Runtimes] = runtimes = [];
        foreach (var name in used.Where(IsWrapper).Append(NameIn(settings)))
            runtimes[name] = new JsonObject { ["path"] = $"{Folder}/{name}" };
        settings[Default] = NameIn(settings);
    }

    /// <summary>It names even runc, because a reload ignores a missing key.</summary>
    public static void Disable(JsonObject settings) => settings[Default] = WrappedIn(settings);

    /// <summary>Follows <see cref="Disable"/>, once no container has a wrapper as its runtime.</summary>
    public static void Remove(JsonObject settings)
    {
        NamesIn(settings).ForEach(name => settings[Runtimes]!.AsObject().Remove(name));
        if (DefaultIn(settings) == Runc)
            settings.Remove(Default);
    }

    private static string WrappedIn(JsonObject settings) =>
        DefaultIn(settings) is var name && IsWrapper(name) ? name[Prefix.Length..] : name;

    private static JsonObject? EntryOf(JsonObject settings, string name) => (settings[Runtimes] as JsonObject)?[name] as JsonObject;
}
