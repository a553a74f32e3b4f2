using System.Runtime.Versioning;
using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>An open file of the target.</summary>
/// <param name="patched">Null if it has all of its content itself.</param>
[SupportedOSPlatform("linux")]
internal sealed class TargetFile(OpenFile file, (Patch Patch, OpenFile Old)? patched) : IFileContent, IDisposable
{
    public int Read(Span<byte> buffer, long at) =>
        patched is var (patch, old) ? patch.Read(file, old, buffer, at) : file.Read(buffer, at);

    public void Write(ReadOnlySpan<byte> bytes, long at)
    {
        patched?.Patch.BeforeWrite(file, patched.Value.Old, at, bytes.Length);
        file.Write(bytes, at);
    }

    public void Zero(long at, int length)
    {
        patched?.Patch.BeforeWrite(file, patched.Value.Old, at, length);
        file.Zero(at, length);
    }

    public void Resize(long size)
    {
        patched?.Patch.BeforeResize(file, patched.Value.Old, size);
        file.Resize(size);
    }

    public void Dispose()
    {
        file.Dispose();
        patched?.Old.Dispose();
    }
}
