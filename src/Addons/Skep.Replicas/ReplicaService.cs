using System.Runtime.Versioning;

namespace Skep.Replicas;

/// <summary>The systemd service of a host with replicated volumes. It runs an agent for each, and may stop at any time.</summary>
[SupportedOSPlatform("linux")]
public sealed class ReplicaService(string dockerRoot, TimeProvider time) : IDisposable
{
    private const UnixFileMode ForRoot = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private static readonly TimeSpan s_listInterval = TimeSpan.FromSeconds(3);

    private readonly ManagerLink _managers = new($"{dockerRoot}/swarm", time);
    private readonly StandbyImages _images = new(time);
    private readonly Dictionary<string, Task> _agents = [];

    /// <exception cref="CommandException">The engine is no node, or has become another one. systemd then starts it again.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        Prepare();
        try
        {
            var node = _managers.ReadNodeId();
            Start(node, Directory.GetFiles(DrbdHost.DataFolder, DrbdHost.StateFile, SearchOption.AllDirectories)
                .Select(file => Path.GetFileName(Path.GetDirectoryName(file)!)), cancellation);
            while (await ListAsync(node, cancellation) is var list)
            {
                foreach (var (id, agent) in _agents.Where(agent => agent.Value.IsCompleted).ToList())
                {
                    _agents.Remove(id);
                    await agent;
                }
                Start(node, list.VolumeIds, cancellation);
                await _images.UpdateAsync(list.Images, cancellation);
                await Task.Delay(s_listInterval, time, cancellation);
            }
        }
        catch (ReplicaException e)
        {
            throw new CommandException(e.Message);
        }
    }

    public void Dispose() => _managers.Dispose();

    private static void Prepare()
    {
        Directory.CreateDirectory(DrbdHost.DataFolder, ForRoot);
        Directory.CreateDirectory(DrbdHost.RunFolder, ForRoot);
        Array.ForEach(Directory.GetFiles(DrbdHost.RunFolder, "*.granted"), File.Delete);
        var script = EmbeddedText.Read(typeof(ReplicaService), Path.GetFileName(DrbdHost.Script));
        if (File.Exists(DrbdHost.Script) && File.ReadAllText(DrbdHost.Script) == script)
            return;
        File.WriteAllText($"{DrbdHost.Script}.new", script);
        File.SetUnixFileMode($"{DrbdHost.Script}.new", ForRoot);
        File.Move($"{DrbdHost.Script}.new", DrbdHost.Script, overwrite: true);
    }

    private async Task<ListReplicasResponse> ListAsync(string node, CancellationToken cancellation)
    {
        try
        {
            return await _managers.CallAsync((client, options) => client.ListAsync(new(), options), cancellation);
        }
        catch (ReplicaException)
        {
            return _managers.ReadNodeId() == node ? new() : throw new ReplicaException("the engine has joined as another node");
        }
    }

    private void Start(string node, IEnumerable<string> volumes, CancellationToken cancellation)
    {
        foreach (var id in volumes.Where(id => id.Length > 0 && id.All(char.IsAsciiLetterOrDigit)).Except(_agents.Keys).ToList())
            _agents[id] = KeepAsync(new(node, id, new DrbdHost(id, dockerRoot, _managers), time), cancellation);
    }

    private async Task KeepAsync(CopyAgent agent, CancellationToken cancellation)
    {
        while (!agent.HasEnded)
            await Task.Delay(await agent.StepAsync(cancellation) ? CopyAgent.Interval / 10 : CopyAgent.Interval, time, cancellation);
    }
}
