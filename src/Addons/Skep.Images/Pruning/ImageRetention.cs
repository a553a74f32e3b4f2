using Skep.Docker;
using Skep.Planning.Releases;
using Skep.Planning.Specs;

namespace Skep.Images.Pruning;

/// <summary>Decides which of a node's images Skep has deployed and no longer needs. Pure.</summary>
/// <param name="Repositories">Those that releases pull from, apart from the built-in registry.</param>
/// <param name="Kept">The beginning of each digest that is needed, and the names that are needed without a digest.</param>
public sealed record ImageRetention(IReadOnlySet<string> Repositories, IReadOnlySet<string> Kept)
{
    /// <summary>All digests must fit into one service spec.</summary>
    private const int DigestLength = 12;

    public static ImageRetention Of(IEnumerable<Types.Service> services, IEnumerable<Release> releases)
    {
        var released = releases.SelectMany(release => release.Content?.Services ?? [], (_, service) => service.Spec).ToList();
        var needed = services.SelectMany(service => new[] { service.Spec, service.PreviousSpec }).OfType<Types.ServiceSpec>().Concat(released);
        return new(
            released.Select(spec => Familiar(spec.Repository())).Where(name => !IsBuiltIn(name)).ToHashSet(),
            needed.Select(spec => KeyOf(spec.Image())).ToHashSet());
    }

    /// <summary>Skep deploys by digest, so an image with a tag of another registry is somebody else's.</summary>
    /// <param name="names">All tags and digests of one image.</param>
    public bool IsExpired(IReadOnlyList<string> names) => names.Count > 0 && names.All(name =>
        !Kept.Contains(KeyOf(name)) && (IsBuiltIn(name) || (ServiceSpecs.HasDigest(name) && Repositories.Contains(RepositoryOf(name)))));

    /// <summary>Hosts keep the system image themselves.</summary>
    private static bool IsBuiltIn(string name) =>
        name.StartsWith($"{BuiltInRegistry.Address}/", StringComparison.Ordinal) && RepositoryOf(name) != BuiltInRegistry.SystemImage;

    private static string KeyOf(string image) => image.Split("@sha256:") switch
    {
        [_, var digest] => digest[..Math.Min(digest.Length, DigestLength)],
        _ => RepositoryOf(image) == Familiar(image) ? $"{Familiar(image)}:latest" : Familiar(image),
    };

    private static string RepositoryOf(string image) => Familiar(ServiceSpecs.RepositoryOf(image));

    /// <summary>As engines list it.</summary>
    private static string Familiar(string name) => ((string[])["index.docker.io/", "docker.io/", "library/"])
        .Aggregate(name, (rest, prefix) => rest.StartsWith(prefix, StringComparison.Ordinal) ? rest[prefix.Length..] : rest);
}
