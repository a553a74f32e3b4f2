using Skep.Stacks.Projects;
using Skep.Volumes.Helpers;

namespace Skep.Volumes;

/// <summary>Removes a volume with a helper on its node, as skep volume rm does.</summary>
public sealed class HelperVolumeRemover(VolumeContext context) : IVolumeRemover
{
    public async Task RemoveAsync(Types.Node node, string volume, string? project, CancellationToken cancellation)
    {
        await using var helper = await Helper.StartAsync(context, new(node) { HasEngine = true }, cancellation);
        await helper.AskAsync(new HelperRequest.RemoveVolume(volume, project), cancellation);
    }
}
