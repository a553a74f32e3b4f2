using System.Net;
using System.Text;

namespace Skep.Web;

/// <summary>A small HTTP server for the metrics endpoints of agents and edges.</summary>
public static class MetricsServer
{
    private const int MostAtOnce = 8;

    /// <summary>Serves GET requests until it is cancelled.</summary>
    /// <param name="answer">Gives the type and the content for a path; null for 404.</param>
    public static Task ServeAsync(int port, Func<string, (string Type, byte[] Content)?> answer, CancellationToken cancellation) =>
        ServeAsync(port, path => Task.FromResult(answer(path)), cancellation);

    /// <summary>The same, for answers that take time.</summary>
    public static async Task ServeAsync(int port, Func<string, Task<(string Type, byte[] Content)?>> answer, CancellationToken cancellation)
    {
        using var listener = new HttpListener { Prefixes = { $"http://*:{port}/" } };
        listener.Start();
        await using var end = cancellation.Register(listener.Abort);
        using var places = new SemaphoreSlim(MostAtOnce);
        while (true)
        {
            HttpListenerContext request;
            try
            {
                request = await listener.GetContextAsync();
                await places.WaitAsync(cancellation);
            }
            catch (Exception e) when (cancellation.IsCancellationRequested && e is HttpListenerException or ObjectDisposedException or OperationCanceledException)
            {
                return;
            }
            _ = AnswerAsync(request);
        }

        async Task AnswerAsync(HttpListenerContext request)
        {
            await Task.Yield();
            try
            {
                var (status, found) = request.Request.HttpMethod is "GET" or "HEAD" ? await FindAsync(request.Request.Url?.AbsolutePath ?? "") : (404, null);
                request.Response.StatusCode = status;
                request.Response.ContentType = found?.Type;
                request.Response.ContentLength64 = found?.Content.Length ?? 0;
                if (found is not null && request.Request.HttpMethod == "GET")
                    await request.Response.OutputStream.WriteAsync(found.Value.Content, cancellation);
                request.Response.Close();
            }
            catch (Exception e) when (e is HttpListenerException or IOException or InvalidOperationException or OperationCanceledException)
            {
                request.Response.Abort(); // the caller has gone
            }
            finally
            {
                places.Release();
            }
        }

        async Task<(int Status, (string Type, byte[] Content)? Found)> FindAsync(string path)
        {
            try
            {
                var found = await answer(path);
                return (found is null ? 404 : 200, found);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException or FormatException)
            {
                return (500, ("text/plain", Encoding.UTF8.GetBytes(e.Message + "\n")));
            }
        }
    }
}
