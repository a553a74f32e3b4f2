using System.Text;

namespace Skep.Engines.Rpc;

/// <summary>
/// Writes a connection's request headers in HPACK (RFC 7541). Like a stock engine's, they go into the peer's table the first time and take a byte each
/// from then on. Not thread-safe.
/// </summary>
/// <param name="authority">The peer's host:port.</param>
internal sealed class RequestHeaders(string authority)
{
    /// <summary>The size of the buffer for a block in bytes: far more than any block needs.</summary>
    public const int MaxBytes = 1024;

    /// <summary>The size of every peer's table unless it says otherwise. All headers that are kept here take a quarter of it.</summary>
    private const int DefaultTable = 4096;

    private const byte MethodPost = 0x83;
    private const byte SchemeHttps = 0x87;
    private const byte Indexed = 0x80;
    private const byte Literal = 0x40;
    private const byte LiteralUnkept = 0x00;
    private const byte EmptyTable = 0x20;
    private const int FirstDynamic = 62;

    // These are indexes in HPACK's static table.
    private const int NameAuthority = 1;
    private const int NamePath = 4;
    private const int NameContentType = 31;
    private const int NameUserAgent = 58;
    private const int UnkeptNameBits = 15;

    private readonly List<string> _kept = [];
    private bool _keeps = true;
    private bool _mustSay;

    /// <summary>Notes the size of the peer's table. If it is smaller than usual, no headers are kept in it.</summary>
    public void TableSize(uint bytes)
    {
        if (bytes >= DefaultTable || !_keeps)
            return;
        (_keeps, _mustSay) = (false, true);
        _kept.Clear();
    }

    /// <summary>Writes the headers of a call.</summary>
    /// <param name="path">/package.Service/Method.</param>
    /// <param name="block">Gets the headers. It needs at least <see cref="MaxBytes"/>.</param>
    /// <returns>The length of the headers in bytes.</returns>
    public int Write(string path, Span<byte> block)
    {
        var used = 0;
        if (_mustSay)
            block[used++] = EmptyTable;
        _mustSay = false;
        block[used++] = MethodPost;
        block[used++] = SchemeHttps;
        used += Field(NamePath, "", path, block[used..]);
        used += Field(NameAuthority, "", authority, block[used..]);
        used += Field(NameContentType, "", "application/grpc", block[used..]);
        used += Field(NameUserAgent, "", "grpc-skep/1", block[used..]);
        used += Field(0, "te", "trailers", block[used..]);
        return used;
    }

    private int Field(int nameIndex, string name, string value, Span<byte> block)
    {
        var kept = _kept.IndexOf(value);
        if (kept >= 0)
        {
            // The newest entry has the lowest index.
            block[0] = (byte)(Indexed | (FirstDynamic + _kept.Count - 1 - kept));
            return 1;
        }
        var used = 0;
        if (_keeps)
        {
            _kept.Add(value);
            block[used++] = (byte)(Literal | nameIndex);
        }
        else if (nameIndex < UnkeptNameBits)
        {
            block[used++] = (byte)(LiteralUnkept | nameIndex);
        }
        else
        {
            block[used++] = LiteralUnkept | UnkeptNameBits;
            block[used++] = (byte)(nameIndex - UnkeptNameBits);
        }
        if (nameIndex == 0)
            used += Text(name, block[used..]);
        return used + Text(value, block[used..]);
    }

    private static int Text(string text, Span<byte> block)
    {
        // A length of up to 126 takes one byte, a longer one takes more.
        var length = Encoding.UTF8.GetByteCount(text);
        if (length < 127)
        {
            block[0] = (byte)length;
            return 1 + Encoding.UTF8.GetBytes(text, block[1..]);
        }
        block[0] = 127;
        var rest = length - 127;
        var used = 1;
        for (; rest >= 128; rest >>= 7)
            block[used++] = (byte)(rest | 128);
        block[used++] = (byte)rest;
        return used + Encoding.UTF8.GetBytes(text, block[used..]);
    }
}
