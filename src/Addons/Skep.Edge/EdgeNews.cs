using Skep.Edge.Certificates;
using Skep.Routes;

namespace Skep.Edge;

/// <summary>What the control tells the edges.</summary>
/// <param name="Version">Changes with the content.</param>
public sealed record EdgeNews(string Version, IReadOnlyList<RoutedService> Services, IReadOnlyList<SealedCertificate> Certificates);
