namespace Skep.Raft;

/// <summary>Cuts a list of entries to a number of bytes. At least one entry is taken, even if it is too large.</summary>
internal static class EntryRange
{
    public static Entry[] Cut(List<Entry> entries, int start, int count, ulong maxBytes)
    {
        var size = 0UL;
        var taken = 0;
        while (taken < count)
        {
            size += entries[start + taken].Size;
            if (taken > 0 && size > maxBytes)
                break;
            taken++;
        }
        return taken == 0 ? [] : [.. entries.GetRange(start, taken)];
    }
}
