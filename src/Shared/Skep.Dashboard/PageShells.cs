using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Skep.Client;

namespace Skep.Dashboard;

/// <summary>The shells that pages have open. What a shell prints is the answer to the request that opened it; what people type comes in requests of its own.</summary>
internal sealed class PageShells(IShells shells)
{
    /// <summary>Each holds a connection to a node.</summary>
    private const int MostShells = 20;

    /// <summary>By this header the page learns the name of its shell.</summary>
    private const string Header = "Skep-Shell";

    private readonly ConcurrentDictionary<string, Open> _open = new();
    private int _count;

    /// <summary>Opens a shell, and shows what it prints until it ends or nobody looks any more.</summary>
    public async Task ShowAsync(HttpContext http, string task, int columns, int rows, CancellationToken end)
    {
        var name = RandomNumberGenerator.GetHexString(32, lowercase: true);
        try
        {
            if (Interlocked.Increment(ref _count) > MostShells)
                throw new CommandException($"the limit of {MostShells} open shells is reached: close one of those pages");
            await using var shell = await shells.OpenAsync(task, columns, rows, end);
            using var open = new Open(shell, new SemaphoreSlim(1));
            _open[name] = open;
            http.Response.ContentType = "application/octet-stream";
            http.Response.Headers[Header] = name;
            await http.Response.Body.FlushAsync(end);
            var buffer = new byte[16 << 10];
            while (await shell.Terminal.ReadAsync(buffer, end) is > 0 and var read)
            {
                await http.Response.Body.WriteAsync(buffer.AsMemory(0, read), end);
                await http.Response.Body.FlushAsync(end);
            }
        }
        finally
        {
            _open.TryRemove(name, out _);
            Interlocked.Decrement(ref _count);
        }
    }

    /// <summary>Types the body of the request.</summary>
    public async Task TypeAsync(HttpContext http, string shell, CancellationToken end)
    {
        var open = Find(shell);
        await open.Typing.WaitAsync(end);
        try
        {
            await http.Request.Body.CopyToAsync(open.Shell.Terminal, end);
            await open.Shell.Terminal.FlushAsync(end);
        }
        finally
        {
            open.Typing.Release();
        }
    }

    public Task ResizeAsync(string shell, int columns, int rows, CancellationToken end) => Find(shell).Shell.ResizeAsync(columns, rows, end);

    private Open Find(string shell) => _open.GetValueOrDefault(shell) ?? throw new CommandException("the shell has exited");

    /// <param name="Typing">Held by one request at a time.</param>
    private sealed record Open(IShell Shell, SemaphoreSlim Typing) : IDisposable
    {
        public void Dispose() => Typing.Dispose();
    }
}
