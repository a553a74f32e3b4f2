using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Skep.UnitTests.Fuzz;

/// <summary>Makes messages of a type by chance, field by field, so that they get past the parser and into the code behind it.</summary>
/// <param name="random">The chance.</param>
/// <param name="words">Ids and names that mean something to the receiver.</param>
internal sealed class MessageMaker(Random random, IReadOnlyList<string> words)
{
    private const int MaxDepth = 6;

    public IMessage Make(MessageDescriptor type) => Make(type, 0);

    /// <summary>The same as bytes, now and then damaged.</summary>
    public byte[] Bytes(MessageDescriptor type)
    {
        var bytes = Make(type).ToByteArray();
        if (bytes.Length == 0 || random.Next(5) != 0)
            return bytes;
        for (var i = random.Next(4); i >= 0; i--)
            bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
        return bytes[..random.Next(bytes.Length + 1)];
    }

    private IMessage Make(MessageDescriptor type, int depth)
    {
        var message = type.Parser.ParseFrom([]);
        foreach (var field in type.Fields.InDeclarationOrder())
        {
            if (random.Next(3) == 0 || (field.FieldType == FieldType.Message && depth >= MaxDepth))
                continue;
            if (field.IsMap)
                Fill((IDictionary)field.Accessor.GetValue(message), field, depth);
            else if (field.IsRepeated)
                Fill((IList)field.Accessor.GetValue(message), field, depth);
            else
                field.Accessor.SetValue(message, Value(field, depth));
        }
        return message;
    }

    private void Fill(IDictionary map, FieldDescriptor field, int depth)
    {
        for (var i = random.Next(3); i > 0; i--)
            map[Value(field.MessageType.Fields[1], depth)] = Value(field.MessageType.Fields[2], depth);
    }

    private void Fill(IList list, FieldDescriptor field, int depth)
    {
        for (var i = random.Next(3); i > 0; i--)
            list.Add(Value(field, depth));
    }

    private object Value(FieldDescriptor field, int depth) => field.FieldType switch
    {
        FieldType.String => Text(),
        FieldType.Bytes => random.Next(2) == 0 ? ByteString.CopyFromUtf8(Text()) : ByteString.CopyFrom(Noise()),
        FieldType.Bool => random.Next(2) == 0,
        FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, random.Next(10) == 0 ? random.Next() : field.EnumType.Values[random.Next(field.EnumType.Values.Count)].Number),
        // The library hands on what is in Google's wrappers, not these.
        FieldType.Message when field.MessageType.File.Name == "google/protobuf/wrappers.proto" => Value(field.MessageType.Fields[1], depth),
        FieldType.Message => Make(field.MessageType, depth + 1),
        FieldType.Double => (double)Number(),
        FieldType.Float => (float)Number(),
        FieldType.UInt32 or FieldType.Fixed32 => unchecked((uint)Number()),
        FieldType.UInt64 or FieldType.Fixed64 => unchecked((ulong)Number()),
        FieldType.Int32 or FieldType.SInt32 or FieldType.SFixed32 => unchecked((int)Number()),
        _ => Number(),
    };

    private long Number() => random.Next(8) switch
    {
        0 => long.MaxValue,
        1 => long.MinValue,
        2 => -1,
        3 => random.NextInt64(),
        _ => random.Next(8),
    };

    private string Text() => random.Next(12) switch
    {
        0 => "",
        1 => new string('x', random.Next(70_000)),
        2 => "\0\u202e😀\n",
        3 => "{{.Node.ID}} {{nonsense",
        _ => words[random.Next(words.Count)],
    };

    private byte[] Noise()
    {
        var noise = new byte[random.Next(64)];
        random.NextBytes(noise);
        return noise;
    }
}
