using Skep.Volumes.Saving;

namespace Skep.Volumes.Helpers;

/// <summary>Starts helpers: short-lived tasks beside the data, which do what a command asks until it disconnects.</summary>
internal interface IHelperHost
{
    /// <exception cref="CommandException">It does not start.</exception>
    Task<IHelperConnection> StartAsync(HelperSpec spec, CancellationToken cancellation);

    /// <summary>Ends the helpers that other commands have left on these volumes.</summary>
    Task RemoveAsync(IReadOnlyCollection<string> volumes, CancellationToken cancellation);
}

/// <summary>Disposing it ends the helper.</summary>
internal interface IHelperConnection : IAsyncDisposable
{
    /// <summary>How another helper reaches this one.</summary>
    HelperAddress Address { get; }

    /// <exception cref="CommandException">The request has failed, or the helper is lost.</exception>
    Task<TReply> AskAsync<TReply>(HelperRequest<TReply> request, HelperListener listener, CancellationToken cancellation);
}

/// <param name="Key">See <see cref="HelperKey"/>.</param>
internal sealed record HelperAddress(string Hostname, string Key);

/// <summary>Hears what a helper sends before its reply.</summary>
/// <param name="Progress">Gets how many bytes are done, of how many.</param>
internal sealed record HelperListener(Action<long, long>? Progress = null, Action<byte[]>? Data = null);

/// <summary>A helper's node, and what it gets there. Engines create the volumes that are missing.</summary>
internal sealed record HelperSpec(Types.Node Node)
{
    public IReadOnlyList<Types.Mount> Volumes { get; init; } = [];

    /// <summary>Whether it gets the node's kept copies.</summary>
    public bool HasKeptCopies { get; init; }

    /// <summary>Whether it gets the staging copy of each volume.</summary>
    public bool HasStaging { get; init; }

    /// <summary>Whether it gets the node's stamps. A helper with volumes always does.</summary>
    public bool HasStamps { get => field || Volumes.Count > 0; init; }

    public bool HasEngine { get; init; }

    /// <summary>Whether it gets the host's file system, for <see cref="FolderCheck"/>.</summary>
    public bool HasHost { get; init; }

    /// <summary>Whether missing host folders are created. Otherwise they are refused.</summary>
    public bool CreatesFolders { get; init; }

    public IReadOnlyList<BackupLocation> Repositories { get; init; } = [];

    public IReadOnlyList<Types.SecretReference> Secrets { get; init; } = [];

    /// <returns>Null unless the mount stands for a host folder.</returns>
    public static SavedFolder? FolderOf(Types.Mount mount) => mount.Type == SavedFolder.MountType ? SavedFolder.Parse(mount.Source) : null;

    /// <summary>Gives a helper a volume as it would be created for the service that uses it.</summary>
    public static Types.Mount MountOf(Types.Mount volume) => new()
    {
        Type = FolderOf(volume) is null ? "volume" : SavedFolder.MountType,
        Source = volume.Source,
        Target = $"{VolumeProgram.Folder}/{volume.Source}",
        VolumeOptions = new()
        {
            NoCopy = true,
            Labels = volume.VolumeOptions?.Labels,
            DriverConfig = volume.VolumeOptions?.DriverConfig,
        },
    };
}
