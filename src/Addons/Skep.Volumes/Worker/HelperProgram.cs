using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text.Json;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Worker;

/// <summary>The program of a helper. It ends with its command's connection, so a killed command leaves nothing running.</summary>
[SupportedOSPlatform("linux")]
public sealed class HelperProgram
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(500);

    private readonly Stream _client;
    private readonly Lock _writing = new();
    private long _reportedAt;

    private HelperProgram(Stream client) => _client = client;

    public static async Task RunAsync(HelperKey key, CancellationToken cancellation)
    {
        using var listener = new TcpListener(IPAddress.Any, HelperSockets.Port);
        listener.Start();
        await using var client = await HelperSockets.AcceptAsync(key, listener, HelperSockets.Client, cancellation);
        var program = new HelperProgram(client);
        using var worker = new VolumeWorker(WorkerFolders.InContainer, new(program.SendProgress, program.SendData),
            () => HelperSockets.AcceptAsync(key, listener, HelperSockets.Source, cancellation).GetAwaiter().GetResult());
        try
        {
            await program.ServeAsync(worker, cancellation);
        }
        finally
        {
            worker.Abort();
        }
    }

    private async Task ServeAsync(VolumeWorker worker, CancellationToken cancellation)
    {
        using var input = new StreamReader(_client, leaveOpen: true);
        for (var next = input.ReadLineAsync(cancellation).AsTask(); await next is { } line;)
        {
            next = input.ReadLineAsync(cancellation).AsTask();
            if (Parse(line) is not { } request)
            {
                Send(HelperConnection.Fault,
                    "the helper container's image is from another release than skep. Leave out --image");
                continue;
            }
            var work = Task.Factory.StartNew(
                () => worker.Do(request), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            var isCompleted = request is HelperRequest.Swap or HelperRequest.RetireFiles or HelperRequest.Finish;
            if (!isCompleted && await Task.WhenAny((Task)work, next) == next && await next is null)
                return;
            try
            {
                var reply = await work;
                Send(HelperConnection.Reply, JsonSerializer.Serialize(reply, reply.GetType(), HelperJson.Default));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or CommandException or OperationCanceledException)
            {
                var isSourceLost = e is EndOfStreamException or OperationCanceledException;
                Send(HelperConnection.Fault, isSourceLost ? "the node with the data does not answer" : e.Message.ReplaceLineEndings(" "));
            }
        }
    }

    private static HelperRequest? Parse(string line)
    {
        try
        {
            return JsonSerializer.Deserialize(line, HelperJson.Default.HelperRequest);
        }
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            return null;
        }
    }

    private void SendProgress(long done, long total)
    {
        lock (_writing)
        {
            if (_reportedAt != 0 && Stopwatch.GetElapsedTime(_reportedAt) < ProgressInterval)
                return;
            _reportedAt = Stopwatch.GetTimestamp();
            Send(HelperConnection.Progress, string.Create(CultureInfo.InvariantCulture, $"{done} {total}"));
        }
    }

    private void SendData(byte[] data) => Send(HelperConnection.Data, Convert.ToBase64String(data));

    private void Send(string kind, string text)
    {
        lock (_writing)
            _client.Write(Encoding.UTF8.GetBytes($"{kind} {text}\n"));
    }
}
