using Skep.Docker;

namespace Skep.Monitor;

/// <summary>Brings Skep's own images to the nodes of namespaces by ssh. Others pull them through the common routing mesh, which these are not in.</summary>
public static class ProgramCopies
{
    private const int AtOnce = 4;

    /// <param name="say">Is told of each node that gets the image, or cannot.</param>
    public static async Task BringAsync(DockerApi api, ProgramImage image, string name, Action<string> say, CancellationToken cancellation)
    {
        var nodes = (await api.ListAsync<Types.Node>("/nodes", cancellation, ("node.label", DockerLabels.Namespace))).Where(node => DockerLabels.NamespaceOf(node) is not null && node.Status.State == "ready").ToList();
        if (nodes.Count == 0)
            return;
        using var ssh = new Ssh();
        await Parallel.ForEachAsync(nodes, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellation }, async (node, stop) =>
        {
            try
            {
                using var engine = DockerApi.Connect(ssh, SshTarget.Parse(node.Spec.Labels!.GetValueOrDefault(DockerLabels.Host, node.Status.Addr)), "/var/run/docker.sock");
                if ((await engine.ListAsync<Types.IdResponse>("/images/json", stop, ("reference", name))).Count > 0)
                    return;
                await image.LoadAsync(engine, name, stop);
                say($"{node.Description.Hostname} is in a namespace, and got {name} by ssh");
            }
            catch (CommandException e)
            {
                say($"{node.Description.Hostname} is in a namespace, and gets {name} only by ssh, or from a registry that --image names. {e.Message}");
            }
        });
    }
}
