using System.Text;

namespace Skep.Rpc.Hpack;

/// <summary>An entry of a table of headers.</summary>
internal sealed record HeaderField(byte[] Name, byte[] Value)
{
    /// <summary>What HPACK adds to an entry's bytes (RFC 7541, section 4.1).</summary>
    private const int Overhead = 32;

    public int Size => SizeOf(Name, Value);

    public static int SizeOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => name.Length + value.Length + Overhead;

    public static HeaderField Of(string name, string value = "") => new(Encoding.ASCII.GetBytes(name), Encoding.ASCII.GetBytes(value));
}
