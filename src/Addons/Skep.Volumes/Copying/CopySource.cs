using System.Runtime.Versioning;

namespace Skep.Volumes.Copying;

/// <summary>The side with the data, which it only reads. See <see cref="CopyMessage"/> for the protocol.</summary>
/// <param name="folders">The directory of each volume, as <see cref="Files.OpenFolder.At"/> takes it.</param>
[SupportedOSPlatform("linux")]
internal sealed class CopySource(IReadOnlyDictionary<string, string> folders, BinaryReader input, BinaryWriter output)
{
    private SourceListing.History? _history;

    /// <summary>Some file systems record times only so exactly.</summary>
    public TimeSpan TimestampResolution { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Serves passes until the target ends.</summary>
    public void Run()
    {
        try
        {
            while (true)
                Pass(seed: input.ReadInt64(), isLast: input.ReadBoolean());
        }
        catch (EndOfStreamException)
        {
            // The target needs no more.
        }
        catch (Exception e)
        {
            output.Send(CopyMessage.Fault);
            output.Write(e.Message);
            output.Flush();
            throw;
        }
    }

    private void Pass(long seed, bool isLast)
    {
        output.Send(CopyMessage.Volumes);
        output.Write7BitEncodedInt(folders.Count);
        foreach (var volume in folders.Keys)
            output.Write(volume);

        // This is before the flush: a page that is written during the flush may stay dirty.
        var settledBefore = (DateTimeOffset.UtcNow - TimestampResolution - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        using var cursor = new FolderCursor(folders);
        var listing = new SourceListing(cursor, output, _history);
        listing.Send(folders.Keys, isLast ? null : settledBefore);
        _history = listing.Settled;

        var sender = new ContentSender(listing, new Blocks(seed), input, output);
        sender.SendDigests();
        sender.SendContents();
    }
}
