using System.IO.Pipes;

namespace Skep.Volumes.Copying;

/// <summary>A copy on the same node. Both sides are in this process.</summary>
internal sealed class LocalCopy : IDisposable
{
    private const int BufferSize = 1 << 20;

    private readonly List<IDisposable> _pipes = [];

    /// <param name="from">The directory of each volume.</param>
    /// <param name="to">The directory of each copy.</param>
    public LocalCopy(IReadOnlyDictionary<string, string> from, IReadOnlyDictionary<string, string> to)
    {
        var (requests, asked) = Pipe();
        var (answers, told) = Pipe();
        Target = new CopyTarget(to, answers, asked);
        _ = Task.Factory.StartNew(new CopySource(from, requests, told).Run, TaskCreationOptions.LongRunning);
    }

    public CopyTarget Target { get; }

    public void Dispose() => _pipes.ForEach(pipe => pipe.Dispose());

    private (BinaryReader, BinaryWriter) Pipe()
    {
        var end = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.None, BufferSize);
        var beginning = new AnonymousPipeClientStream(PipeDirection.In, end.ClientSafePipeHandle);
        _pipes.AddRange([end, beginning]);
        return (new BinaryReader(new BufferedStream(beginning, BufferSize)), new BinaryWriter(new BufferedStream(end, BufferSize)));
    }
}
