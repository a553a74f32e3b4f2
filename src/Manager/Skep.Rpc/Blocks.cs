namespace Skep.Rpc;

/// <summary>Memory for messages and frames. Large blocks are left to the garbage collector: a pool would keep the memory of the largest burst there ever was.</summary>
internal static class Blocks
{
    private const int LargestKept = 128 * 1024;

    /// <summary>Returns a block of at least this many bytes.</summary>
    public static byte[] Rent(int bytes) => bytes <= LargestKept ? ArrayPool<byte>.Shared.Rent(bytes) : GC.AllocateUninitializedArray<byte>(bytes);

    public static void Return(byte[] block)
    {
        if (block.Length <= LargestKept)
            ArrayPool<byte>.Shared.Return(block);
    }
}
