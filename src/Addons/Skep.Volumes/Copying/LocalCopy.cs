using System.IO.Pipes;
using System.Runtime.Versioning;

namespace Skep.Volumes.Copying;

/// <summary>A copy on the same node. Both sides are in this process.</summary>
/// <remarks>Closing the end of a pipe waits for a thread that is blocked on it, so each side closes its own ends.</remarks>
[SupportedOSPlatform("linux")]
internal sealed class LocalCopy : IDisposable
{
    private const int BufferSize = 1 << 20;

    private readonly Stream _targetInput;
    private readonly Stream _targetOutput;

    /// <param name="fromFolders">The directory of each volume.</param>
    /// <param name="toFolders">The directory of each copy.</param>
    public LocalCopy(IReadOnlyDictionary<string, string> fromFolders, IReadOnlyDictionary<string, string> toFolders)
    {
        (var sourceInput, _targetOutput) = Pipe();
        (_targetInput, var sourceOutput) = Pipe();
        Target = new CopyTarget(toFolders, Reader(_targetInput), Writer(_targetOutput));
        _ = Task.Factory.StartNew(() =>
        {
            using (sourceInput)
            using (sourceOutput)
                new CopySource(fromFolders, Reader(sourceInput), Writer(sourceOutput)).Run();
        }, TaskCreationOptions.LongRunning);
    }

    public CopyTarget Target { get; }

    public void Dispose()
    {
        // After a failed pass, this ends a source that is still writing, which in turn ends the target's requests.
        _targetInput.Dispose();
        _targetOutput.Dispose();
    }

    private static (Stream Read, Stream Write) Pipe()
    {
        var write = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.None, BufferSize);
        return (new AnonymousPipeClientStream(PipeDirection.In, write.ClientSafePipeHandle), write);
    }

    private static BinaryReader Reader(Stream pipe) => new(new BufferedStream(pipe, BufferSize));

    private static BinaryWriter Writer(Stream pipe) => new(new BufferedStream(pipe, BufferSize));
}
