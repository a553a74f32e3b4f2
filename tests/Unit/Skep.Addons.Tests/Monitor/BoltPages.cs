using System.Buffers.Binary;
using System.Text;

namespace Skep.UnitTests.Monitor;

/// <summary>Writes small databases of bbolt, as engines keep them.</summary>
internal static class BoltPages
{
    private const int PageSize = 4096;

    /// <summary>A bucket with its entries; their values are texts' bytes or buckets.</summary>
    public sealed record Bucket(params (string Key, object Value)[] Entries);

    /// <param name="branches">How many leaf pages the root bucket is spread over; more than one need a branch page.</param>
    public static byte[] File(Bucket root, int branches = 1)
    {
        var leaves = root.Entries.Chunk((root.Entries.Length + branches - 1) / branches).Select(entries => Page(isBranch: false, [.. entries.Select(entry => (entry.Key, Value(entry.Value), entry.Value is Bucket))])).ToList();
        var pages = new List<byte[]>();
        var next = 2UL;
        var places = new List<ulong>();
        foreach (var leaf in leaves)
        {
            places.Add(next);
            pages.Add(leaf);
            next += (ulong)((leaf.Length + PageSize - 1) / PageSize);
        }
        if (branches > 1)
            pages.Add(Page(isBranch: true, [.. places.Select((place, i) => (root.Entries[0].Key + i, BitConverter.GetBytes(place), false))]));
        var file = new MemoryStream();
        // The older of the two meta pages leads nowhere.
        foreach (var page in pages.Prepend(Meta(transaction: 8, branches > 1 ? next : 2)).Prepend(Meta(transaction: 7, root: 1_000_000)))
        {
            file.Write(page);
            file.SetLength(file.Position = (file.Position + PageSize - 1) / PageSize * PageSize);
        }
        return file.ToArray();
    }

    private static byte[] Meta(ulong transaction, ulong root)
    {
        var page = new byte[80];
        BinaryPrimitives.WriteUInt32LittleEndian(page.AsSpan(16), 0xED0CDAED);
        BinaryPrimitives.WriteUInt32LittleEndian(page.AsSpan(20), 2);
        BinaryPrimitives.WriteUInt32LittleEndian(page.AsSpan(24), PageSize);
        BinaryPrimitives.WriteUInt64LittleEndian(page.AsSpan(32), root);
        BinaryPrimitives.WriteUInt64LittleEndian(page.AsSpan(64), transaction);
        var hash = 0xcbf29ce484222325;
        foreach (var one in page.AsSpan(16, 56))
            hash = (hash ^ one) * 0x100000001b3;
        BinaryPrimitives.WriteUInt64LittleEndian(page.AsSpan(72), hash);
        return page;
    }

    private static byte[] Value(object value) => value is Bucket bucket
        ? [.. new byte[16], .. Page(isBranch: false, [.. bucket.Entries.Select(entry => (entry.Key, Value(entry.Value), entry.Value is Bucket))])]
        : (byte[])value;

    private static byte[] Page(bool isBranch, (string Key, byte[] Value, bool IsBucket)[] entries)
    {
        var head = new byte[16 + (entries.Length * 16)];
        var data = new MemoryStream();
        BinaryPrimitives.WriteUInt16LittleEndian(head.AsSpan(8), (ushort)(isBranch ? 1 : 2));
        BinaryPrimitives.WriteUInt16LittleEndian(head.AsSpan(10), (ushort)entries.Length);
        for (var i = 0; i < entries.Length; i++)
        {
            var (key, value, isBucket) = entries[i];
            var element = head.AsSpan(16 + (i * 16), 16);
            var position = (uint)(head.Length - 16 - (i * 16) + data.Length);
            var name = Encoding.UTF8.GetBytes(key);
            data.Write(name);
            if (isBranch)
            {
                BinaryPrimitives.WriteUInt32LittleEndian(element, position);
                BinaryPrimitives.WriteUInt32LittleEndian(element[4..], (uint)name.Length);
                value.CopyTo(element[8..]);
                continue;
            }
            data.Write(value);
            BinaryPrimitives.WriteUInt32LittleEndian(element, isBucket ? 1U : 0);
            BinaryPrimitives.WriteUInt32LittleEndian(element[4..], position);
            BinaryPrimitives.WriteUInt32LittleEndian(element[8..], (uint)name.Length);
            BinaryPrimitives.WriteUInt32LittleEndian(element[12..], (uint)value.Length);
        }
        return [.. head, .. data.ToArray()];
    }
}
