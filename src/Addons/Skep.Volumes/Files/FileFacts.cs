namespace Skep.Volumes.Files;

internal enum FileKind
{
    Pipe = 0x1000,
    CharacterDevice = 0x2000,
    Folder = 0x4000,
    BlockDevice = 0x6000,
    File = 0x8000,
    Link = 0xA000,
    Socket = 0xC000,
}

/// <summary>What a file system says of one file. Times are in nanoseconds since 1970.</summary>
/// <param name="Mode">The kind of the file, and who may do what with it.</param>
/// <param name="Allocated">The bytes that it takes on the disk.</param>
/// <param name="Links">Under how many names it is known.</param>
/// <param name="Modified">Programs can set dates beyond the year 2262, where 64 bits end.</param>
/// <param name="Changed">When its content, or anything else of it, was changed last. No program can set this.</param>
/// <param name="Birth">When it was created; 0 if the file system does not record that.</param>
internal readonly record struct FileFacts(
    uint Mode, uint Owner, uint Group, long Size, long Allocated, uint Links,
    ulong Inode, ulong FileSystem, ulong Device, Int128 Modified, long Changed, long Birth)
{
    public const long Second = 1_000_000_000;

    private const uint KindBits = 0xF000;

    public FileKind Kind => (FileKind)(Mode & KindBits);

    public uint Permissions => Mode & ~KindBits;

    /// <summary><see cref="Modified"/> as in a timespec, whose nanoseconds are not negative before 1970 either.</summary>
    public (long Seconds, long Nanoseconds) ModifiedParts
    {
        get
        {
            var (seconds, rest) = Int128.DivRem(Modified, Second);
            return rest < 0 ? ((long)seconds - 1, (long)rest + Second) : ((long)seconds, (long)rest);
        }
    }
}
