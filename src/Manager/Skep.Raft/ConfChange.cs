using System.Buffers.Binary;

namespace Skep.Raft;

/// <summary>The kind of change to one member.</summary>
public enum ConfChangeKind : byte
{
    /// <summary>The member becomes a voter. It is new, or was a learner.</summary>
    AddVoter = 1,

    /// <summary>The member becomes a learner. It is new, or was a voter.</summary>
    AddLearner = 2,

    /// <summary>The member leaves the group.</summary>
    Remove = 3,
}

/// <summary>
/// A change of one member. Any majority before the change overlaps with any majority after it, so no joint consensus is needed (Raft thesis, 4.1). For this reason
/// the core allows only one change at a time.
/// </summary>
/// <param name="NodeId">The member's id; not zero.</param>
/// <param name="Context">Bytes of the application, such as the member's address. The core does not read them.</param>
public readonly record struct ConfChange(ConfChangeKind Kind, ulong NodeId, ReadOnlyMemory<byte> Context = default)
{
    private const int HeaderSize = 1 + sizeof(ulong);

    /// <summary>The bytes of an <see cref="EntryKind.ConfChange"/> entry: kind (1 byte), id (8, little endian), context.</summary>
    public byte[] Encode()
    {
        var data = new byte[HeaderSize + Context.Length];
        data[0] = (byte)Kind;
        BinaryPrimitives.WriteUInt64LittleEndian(data.AsSpan(1), NodeId);
        Context.Span.CopyTo(data.AsSpan(HeaderSize));
        return data;
    }

    /// <summary>Reads the bytes that <see cref="Encode"/> wrote.</summary>
    /// <exception cref="FormatException">The bytes are not a valid change.</exception>
    public static ConfChange Decode(ReadOnlyMemory<byte> data)
    {
        if (data.Length < HeaderSize)
            throw new FormatException($"conf change of {data.Length} bytes is shorter than {HeaderSize}");
        var change = new ConfChange((ConfChangeKind)data.Span[0], BinaryPrimitives.ReadUInt64LittleEndian(data.Span[1..]), data[HeaderSize..]);
        if (!change.IsValid)
            throw new FormatException($"conf change of kind {data.Span[0]} for member {change.NodeId} is unknown");
        return change;
    }

    internal bool IsValid => Kind is ConfChangeKind.AddVoter or ConfChangeKind.AddLearner or ConfChangeKind.Remove
        && NodeId != Raft.NodeId.None;

    public bool Equals(ConfChange other) =>
        Kind == other.Kind && NodeId == other.NodeId && Context.Span.SequenceEqual(other.Context.Span);

    public override int GetHashCode() => HashCode.Combine(Kind, NodeId, Context.Length);
}
