using Skep.Api.Engine;

namespace Skep.UnitTests.Api.Swarm;

/// <summary>Every node has these volumes.</summary>
internal sealed class StandInVolumes : INodeVolumes
{
    public List<string> Names { get; } = [];

    public Task<IReadOnlyList<Docker.Types.VolumeSummary>> ListAsync(string nodeId, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<Docker.Types.VolumeSummary>>(
            [.. Names.Select(name => new Docker.Types.VolumeSummary { Name = name })]);

    public Task RemoveAsync(
        string nodeId, string volume, Func<IReadOnlyDictionary<string, string>, bool> isDisposable,
            CancellationToken cancellation) =>
        Task.FromResult(Names.Remove(volume));
}
