using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>Answers the requests of one pass for digests and contents. See <see cref="ContentReceiver"/>.</summary>
[SupportedOSPlatform("linux")]
internal sealed class ContentSender(SourceListing listing, Blocks blocks, BinaryReader input, BinaryWriter output)
{
    public void SendDigests()
    {
        var indexes = new int[input.Read7BitEncodedInt()];
        for (var at = 0; at < indexes.Length; at++)
            indexes[at] = input.Read7BitEncodedInt();
        // The target computes its own meanwhile, and reads nothing until it has all.
        var digests = Array.ConvertAll(indexes, DigestOf);
        output.Send(CopyMessage.Digests);
        output.Write(MemoryMarshal.AsBytes(digests.AsSpan()));
        output.Flush();
    }

    public void SendContents()
    {
        while (input.ReadBoolean())
            SendContent(input.Read7BitEncodedInt());
        output.Send(CopyMessage.End);
        output.Flush();
    }

    private UInt128 DigestOf(int index)
    {
        if (listing.Open(index) is not var (file, size))
            return 0;
        using (file)
            return blocks.Digest(file, size);
    }

    /// <summary>Sends the blocks whose hashes differ from the target's, and all that is behind the target's end.</summary>
    private void SendContent(int index)
    {
        var opened = listing.Open(index);
        using var file = opened?.File;
        Span<UInt128> buffer = stackalloc UInt128[Blocks.CountOf(Blocks.PartSize)];
        long at = 0;
        for (int length; (length = input.Read7BitEncodedInt()) > 0; at += length)
        {
            var theirs = buffer[..Blocks.CountOf(length)];
            input.ReadExactly(MemoryMarshal.AsBytes(theirs));
            if (file is not null)
                SendDifferences(at, blocks.Read(file, at, length), theirs);
        }
        if (file is null)
        {
            output.Send(CopyMessage.Gone);
            return;
        }
        var size = SendRest(file, at, opened.GetValueOrDefault().Size);
        output.Send(CopyMessage.Complete);
        output.Write7BitEncodedInt64(size);
    }

    private void SendDifferences(long at, ReadOnlySpan<byte> part, ReadOnlySpan<UInt128> theirs)
    {
        // Neighbouring blocks of one kind are sent together.
        var (kind, begin) = ((CopyMessage?)null, 0);
        for (var index = 0; index < Blocks.CountOf(part.Length); index++)
        {
            var block = Blocks.BlockOf(part, index);
            CopyMessage? next = null;
            if (blocks.Hash(block) != theirs[index])
                next = block.ContainsAnyExcept((byte)0) ? CopyMessage.Data : CopyMessage.Hole;
            if (next == kind)
                continue;
            SendRange(kind, at + begin, part[begin..(index * Blocks.Size)]);
            (kind, begin) = (next, index * Blocks.Size);
        }
        SendRange(kind, at + begin, part[begin..]);
    }

    /// <returns>The size, which is less than expected if the file has just been truncated.</returns>
    private long SendRest(OpenFile file, long at, long size)
    {
        while (at < size)
        {
            (at, var end) = file.NextData(at, size);
            while (at < end)
            {
                var part = blocks.Read(file, at, (int)Math.Min(Blocks.PartSize - (at % Blocks.PartSize), end - at));
                if (part.IsEmpty)
                    return at;
                SendRange(CopyMessage.Data, at, part);
                at += part.Length;
            }
        }
        return size;
    }

    /// <param name="kind">Null for bytes that the target has.</param>
    private void SendRange(CopyMessage? kind, long at, ReadOnlySpan<byte> bytes)
    {
        if (kind is not { } message)
            return;
        output.Send(message);
        output.Write7BitEncodedInt64(at);
        output.Write7BitEncodedInt(bytes.Length);
        if (message == CopyMessage.Data)
            output.Write(bytes);
    }
}
