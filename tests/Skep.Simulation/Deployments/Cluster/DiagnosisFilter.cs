namespace Skep.Simulation.Deployments.Cluster;

/// <summary>Refuses the request that begins a command's explanation of a failure, because that code uses the thread pool.</summary>
internal sealed class DiagnosisFilter
{
    private string _lastPath = "";

    /// <returns>Null for any other request.</returns>
    public ApiResponse? Refuse(ApiRequest request)
    {
        var isDiagnosis = request.Path.StartsWith("/skep/view", StringComparison.Ordinal)
            || (_lastPath, request.Path) is ("/version", "/info");
        _lastPath = request.Path is "/_ping" or "/swarm" ? _lastPath : request.Path;
        return isDiagnosis ? ApiResponse.Error(503, "not simulated") : null;
    }
}
