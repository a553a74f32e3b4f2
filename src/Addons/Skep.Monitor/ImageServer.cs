using Skep.Monitor.Agent;

namespace Skep.Monitor;

/// <summary>A registry with one image, that of this program, while the nodes pull it.</summary>
public static class ImageServer
{
    public const int Port = 9325;

    /// <summary>Engines trust registries at their own address without TLS, and the published port is there on every node.</summary>
    public static string NameOf(ProgramImage image)
    {
        ArgumentNullException.ThrowIfNull(image);
        return $"127.0.0.1:{Port}/skep-monitor:{image.Tag}";
    }

    public static Task RunAsync(CancellationToken cancellation)
    {
        var image = ProgramImage.OfThisProgram();
        return AgentServer.ServeAsync(Port, image.Answer, cancellation);
    }
}
