namespace Skep.Rpc.Hpack;

/// <summary>Receives headers, one after the other.</summary>
internal interface IHeaderSink
{
    void Header(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value);
}

/// <summary>Reads the headers that a peer sends (HPACK, RFC 7541), and keeps the table of earlier ones. It must read every block, or the table goes wrong.</summary>
internal sealed class HeaderDecoder
{
    /// <summary>The size of the table, as HPACK counts it. This is the default that a peer may use.</summary>
    private const int MaxTable = 4096;

    /// <summary>The size of a decoded block, as HPACK counts it: one byte can stand for a header of thousands. gRPC's clients send some hundred.</summary>
    public const int MaxBlock = 16 * 1024;

    private const int ShortText = 256;

    /// <summary>The newest entry is the last.</summary>
    private readonly List<HeaderField> _kept = [];
    private int _keptSize;
    private int _table = MaxTable;
    private int _blockSize;

    /// <exception cref="InvalidDataException">The block is invalid, refers to headers that were not sent before, or is too large.</exception>
    public void Read(ReadOnlySpan<byte> block, IHeaderSink to)
    {
        var reader = new HpackReader(block);
        _blockSize = 0;
        Span<byte> name = stackalloc byte[ShortText];
        Span<byte> value = stackalloc byte[ShortText];
        while (!reader.IsAtEnd)
        {
            switch (reader.Kind)
            {
                case >= 0x80:
                    var field = At(reader.Number(7));
                    Hand(field.Name, field.Value, to);
                    break;
                case >= 0x40:
                    Literal(ref reader, 6, keep: true, to, name, value);
                    break;
                case >= 0x20:
                    Resize(reader.Number(5));
                    break;
                default:
                    Literal(ref reader, 4, keep: false, to, name, value);
                    break;
            }
        }
    }

    private void Literal(scoped ref HpackReader reader, int bits, bool keep, IHeaderSink to, scoped Span<byte> nameRoom, scoped Span<byte> valueRoom)
    {
        var index = reader.Number(bits);
        var known = index > 0 ? At(index) : null;
        scoped ReadOnlySpan<byte> name = known?.Name;
        if (known is null)
            name = HpackReader.Plain(reader.Text(out var isNameCoded), isNameCoded, nameRoom);
        scoped var value = HpackReader.Plain(reader.Text(out var isCoded), isCoded, valueRoom);
        Hand(name, value, to);
        if (keep)
            Keep(new HeaderField(known?.Name ?? name.ToArray(), value.ToArray()));
    }

    private void Hand(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, IHeaderSink to)
    {
        _blockSize += HeaderField.SizeOf(name, value);
        if (_blockSize > MaxBlock)
            throw new InvalidDataException("headers are too long");
        to.Header(name, value);
    }

    private HeaderField At(int index)
    {
        if (index > 0 && index <= StaticTable.Fields.Length)
            return StaticTable.Fields[index - 1];
        var age = index - StaticTable.Fields.Length - 1;
        return index > 0 && age < _kept.Count ? _kept[^(age + 1)] : throw new InvalidDataException($"header {index} is in no table");
    }

    private void Keep(HeaderField field)
    {
        _kept.Add(field);
        _keptSize += field.Size;
        Evict();
    }

    private void Resize(int table)
    {
        if (table > MaxTable)
            throw new InvalidDataException("the table of headers is larger than it may be");
        _table = table;
        Evict();
    }

    private void Evict()
    {
        var gone = 0;
        for (; _keptSize > _table; gone++)
            _keptSize -= _kept[gone].Size;
        _kept.RemoveRange(0, gone);
    }
}
