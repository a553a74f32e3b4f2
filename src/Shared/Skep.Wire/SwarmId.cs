using System.Buffers;
using System.Buffers.Binary;

namespace Skep.Wire;

/// <summary>Makes SwarmKit's ids: 25 random characters in base 36.</summary>
public static class SwarmId
{
    public const int Length = 25;

    private const int RandomBytes = 17;

    private const int DigitsAtATime = 5;

    private const uint DigitsAtATimeBase = 36 * 36 * 36 * 36 * 36;

    private const string Alphabet = "0123456789abcdefghijklmnopqrstuvwxyz";

    private static readonly SearchValues<char> Digits = SearchValues.Create(Alphabet);

    /// <summary>Makes an id from 17 or more random bytes, because 25 base-36 digits need more than 128 bits.</summary>
    public static string FromRandom(ReadOnlySpan<byte> random)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(random.Length, RandomBytes);
        // The bytes are one large number, from which each division takes five digits. This is fast, because hundreds of thousands of ids may be made at once.
        Span<uint> number = stackalloc uint[1 + ((RandomBytes - 1) / sizeof(uint))];
        number[0] = random[0];
        for (var i = 1; i < number.Length; i++)
            number[i] = BinaryPrimitives.ReadUInt32BigEndian(random[(1 + ((i - 1) * sizeof(uint)))..]);
        Span<char> id = stackalloc char[Length];
        for (var end = Length; end > 0; end -= DigitsAtATime)
        {
            var rest = Divide(number, DigitsAtATimeBase);
            for (var i = end - 1; i >= end - DigitsAtATime; i--)
                (rest, id[i]) = (rest / 36, Alphabet[(int)(rest % 36)]);
        }
        return new string(id);
    }

    public static bool IsValid(string id) => id.Length == Length && id.AsSpan().IndexOfAnyExcept(Digits) < 0;

    private static uint Divide(Span<uint> number, uint by)
    {
        ulong rest = 0;
        for (var i = 0; i < number.Length; i++)
        {
            rest = (rest << 32) | number[i];
            (number[i], rest) = ((uint)(rest / by), rest % by);
        }
        return (uint)rest;
    }
}
