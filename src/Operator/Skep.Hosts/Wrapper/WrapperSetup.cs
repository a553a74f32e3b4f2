using System.Text.Json.Nodes;

namespace Skep.Hosts.Wrapper;

/// <summary>Installs and removes the runtime wrapper of one host. Both can be interrupted and repeated.</summary>
internal sealed class WrapperSetup(ISsh ssh, SshTarget host, CancellationToken cancellation)
{
    /// <param name="tag">That of a system image that the host has.</param>
    public async Task InstallAsync(string tag, WrapperFacts? present)
    {
        var settings = EngineFile.Parse(await EngineFile.ReadAsync(ssh, host, cancellation));
        if (WrapperSettings.ScriptFor(settings, WrapperSettings.NameIn(settings)) is null)
        {
            throw new CommandException($"cannot wrap the engine's default runtime {WrapperSettings.DefaultIn(settings)}, "
                + "because /etc/docker/daemon.json has no path for it. Choose another default runtime, or another host");
        }
        WrapperSettings.Enable(settings, present?.Used ?? []);
        await RunAsync(HostScript.InstallWrapperProgram, tag);
        foreach (var name in WrapperSettings.NamesIn(settings))
        {
            if (WrapperSettings.ScriptFor(settings, name) is { } script)
                await RunAsync(HostScript.InstallWrapperScript, name, script);
        }
        await ReloadAsync(settings);
    }

    /// <returns>The containers for which the script stays.</returns>
    public async Task<IReadOnlyList<string>> RemoveAsync()
    {
        var settings = EngineFile.Parse(await EngineFile.ReadAsync(ssh, host, cancellation));
        WrapperSettings.Disable(settings);
        await ReloadAsync(settings);
        var users = (await RunAsync(HostScript.RemoveWrapperProgram)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (users.Length == 0)
        {
            WrapperSettings.Remove(settings);
            await ReloadAsync(settings);
            await RunAsync(HostScript.RemoveWrapperFolder);
        }
        return users;
    }

    private Task<string> ReloadAsync(JsonObject settings) =>
        ssh.SendAsync(host, HostScript.ReloadEngine, [WrapperSettings.DefaultIn(settings)], EngineFile.Format(settings), cancellation);

    private Task<string> RunAsync(HostScript script, params string[] arguments) =>
        ssh.RunAsync(host, script, arguments, cancellation: cancellation);
}
