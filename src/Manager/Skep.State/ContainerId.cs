using System.Runtime.CompilerServices;

namespace Skep.State;

/// <summary>A container's ID as bytes; all zero for none.</summary>
/// <remarks>In a native program for any x86-64 CPU, the vector code of Convert's hex methods is emulated, and slow.</remarks>
[InlineArray(Bytes)]
internal struct ContainerId
{
    private const int Bytes = 32;
    private const string Digits = "0123456789abcdef";

    private byte _first;

    public readonly bool IsEmpty => !((ReadOnlySpan<byte>)this).ContainsAnyExcept((byte)0);

    /// <returns>An empty ID unless the text has 64 lower-case hex digits.</returns>
    public static ContainerId Parse(string text)
    {
        // The letters have bit 6 set. A branch on random digits would be mispredicted half of the time.
        static int ValueOf(char digit) => ((digit & 15) + (9 * (digit >> 6))) & 15;
        if (text.Length != 2 * Bytes)
            return default;
        var id = default(ContainerId);
        for (var i = 0; i < Bytes; i++)
        {
            var (high, low) = (ValueOf(text[2 * i]), ValueOf(text[(2 * i) + 1]));
            if (Digits[high] != text[2 * i] || Digits[low] != text[(2 * i) + 1])
                return default;
            id[i] = (byte)((high << 4) | low);
        }
        return id;
    }

    public override readonly string ToString()
    {
        Span<char> text = stackalloc char[2 * Bytes];
        for (var i = 0; i < Bytes; i++)
            (text[2 * i], text[(2 * i) + 1]) = (Digits[this[i] >> 4], Digits[this[i] & 15]);
        return new(text);
    }
}
