using System.Text;
using System.Text.Json.Nodes;

namespace Skep.Hosts.Wrapper;

/// <summary>Installs and removes the runtime wrapper of one host. Both can be interrupted and repeated.</summary>
internal sealed class WrapperSetup(ISsh ssh, SshTarget host, CancellationToken cancellation)
{
    /// <param name="tag">That of a system image that the host has.</param>
    public async Task InstallAsync(string tag, WrapperFacts? present)
    {
        var settings = EngineFile.Parse(await RunAsync(EngineFile.Read));
        if (WrapperSettings.ScriptFor(settings, WrapperSettings.NameIn(settings)) is null)
        {
            throw new CommandException($"cannot wrap the engine's default runtime {WrapperSettings.DefaultIn(settings)}, "
                + "because /etc/docker/daemon.json has no path for it. Choose another default runtime, or another host");
        }
        WrapperSettings.Enable(settings, present?.Used ?? []);
        await RunAsync(WrapperScripts.InstallProgram, tag);
        foreach (var name in WrapperSettings.NamesIn(settings))
        {
            if (WrapperSettings.ScriptFor(settings, name) is { } script)
                await RunAsync(WrapperScripts.InstallScript, name, script);
        }
        await ReloadAsync(settings);
    }

    /// <returns>The containers for which the script stays.</returns>
    public async Task<IReadOnlyList<string>> RemoveAsync()
    {
        var settings = EngineFile.Parse(await RunAsync(EngineFile.Read));
        WrapperSettings.Disable(settings);
        await ReloadAsync(settings);
        var users = (await RunAsync(WrapperScripts.RemoveProgram)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (users.Length == 0)
        {
            WrapperSettings.Remove(settings);
            await ReloadAsync(settings);
            await RunAsync(WrapperScripts.RemoveFolder);
        }
        return users;
    }

    private async Task ReloadAsync(JsonObject settings)
    {
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(EngineFile.Format(settings)));
        await ssh.RunAsync(host, WrapperScripts.Reload, [WrapperSettings.DefaultIn(settings)], input, cancellation);
    }

    private Task<string> RunAsync(string script, params string[] arguments) =>
        ssh.RunAsync(host, script, arguments, cancellation: cancellation);
}
