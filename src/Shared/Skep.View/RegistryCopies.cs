using Skep.Docker;

namespace Skep.View;

/// <param name="Title">Such as shop/web:1.</param>
public sealed record StoredImage(string Title, string Digest);

/// <summary>The built-in registry's volume on one node.</summary>
/// <param name="IsRunning">Whether a replica serves it. If not, one ran there earlier or is still starting.</param>
/// <param name="Images">Null if it could not be asked, so that it may hold any image.</param>
public sealed record RegistryCopy(string NodeId, string Hostname, bool IsRunning, IReadOnlyList<StoredImage>? Images);

/// <summary>Which nodes hold which images of the built-in registry.</summary>
/// <param name="Served">All images that nodes can pull now; null if the registry does not answer.</param>
public sealed record RegistryCopies(IReadOnlyList<RegistryCopy> Copies, IReadOnlyList<StoredImage>? Served)
{
    /// <summary>A cluster without a registry.</summary>
    public static RegistryCopies None { get; } = new([], []);

    /// <summary>Why a running replica could not be asked; null if all have answered.</summary>
    public string? Error { get; init; }

    /// <summary>Whether a service's image is to come from the registry, which answers and does not have it.</summary>
    public bool Lacks(string image)
    {
        ArgumentNullException.ThrowIfNull(image);
        const string Prefix = $"{BuiltInRegistry.Address}/";
        if (Served is null || !image.StartsWith(Prefix, StringComparison.Ordinal))
            return false;
        var wanted = image[Prefix.Length..].Split('@')[^1];
        return !Served.Any(stored => stored.Digest == wanted || stored.Title == wanted || stored.Title == $"{wanted}:latest");
    }
}
