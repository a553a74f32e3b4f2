using Skep.Client;

namespace Skep.Operations.Clusters;

/// <summary>The cluster file that the current Docker context remembers.</summary>
public static class RememberedFile
{
    /// <param name="notes">Gets the file's name, because the user has not chosen it.</param>
    /// <returns>Null if there is none.</returns>
    public static string? Find(TextWriter notes)
    {
        if (DockerEndpoint.CurrentMetadata()?.ClusterFile is not { } file)
            return null;
        var exists = File.Exists(file);
        notes.WriteLine(exists
            ? $"Using {file}, the cluster file of the current Docker context."
            : $"note: {file}, the cluster file of the current Docker context, no longer exists. If it has moved: skep apply -f FILE");
        return exists ? file : null;
    }
}
