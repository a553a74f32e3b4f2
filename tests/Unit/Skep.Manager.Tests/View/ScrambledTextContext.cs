using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Runtime.InteropServices;
using System.Runtime.Loader;

namespace Skep.UnitTests.View;

/// <summary>Loads an assembly with nonsense in place of its prose, and fresh copies of the assemblies that use it.</summary>
internal sealed class ScrambledTextContext(Assembly scrambled, params Assembly[] users) : AssemblyLoadContext
{
    protected override Assembly? Load(AssemblyName assemblyName)
    {
        if (assemblyName.Name != scrambled.GetName().Name)
            return Array.Find(users, user => user.GetName().Name == assemblyName.Name) is { } found
                ? LoadFromAssemblyPath(found.Location)
                : null;
        using var image = new MemoryStream(Scramble(File.ReadAllBytes(scrambled.Location)));
        return LoadFromStream(image);
    }

    /// <summary>Gives random letters to each string literal that has a space.</summary>
    private static byte[] Scramble(byte[] image)
    {
        using var reader = new PEReader([.. image]);
        var metadata = reader.GetMetadataReader();
        var heap = reader.PEHeaders.MetadataStartOffset + metadata.GetHeapMetadataOffset(HeapIndex.UserString);
        var random = new Random(1);
        for (var handle = MetadataTokens.UserStringHandle(1); !handle.IsNil; handle = metadata.GetNextHandle(handle))
        {
            var text = metadata.GetUserString(handle);
            if (!text.Contains(' ', StringComparison.Ordinal))
                continue;

            // ECMA-335, II.24.2.4: the length in one or two bytes, then UTF-16.
            var start = heap + metadata.GetHeapOffset(handle) + ((2 * text.Length) + 1 < 0x80 ? 1 : 2);
            foreach (ref var letter in MemoryMarshal.Cast<byte, char>(image.AsSpan(start, 2 * text.Length)))
                letter = char.IsAsciiLetter(letter) ? (char)('a' + random.Next(26)) : letter;
        }
        return image;
    }
}
