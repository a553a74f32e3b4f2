using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Skep.Leader;
using static Skep.Wire.FollowedRepository;

namespace Skep.Api.Hosting;

/// <summary>Serves POST /follow/TOKEN on its own address, by which a forge says that there was a push. The body is not read: the leader only looks at the repository sooner.</summary>
public sealed class HookServer : IAsyncDisposable
{
    private readonly Func<IManager?> _manager;
    private readonly WebApplication _app;

    public HookServer(IPEndPoint endPoint, Func<IManager?> manager, ILoggerFactory logs)
    {
        _manager = manager;
        _app = WebServer.CreateBuilder(logs, TimeSpan.FromSeconds(1), kestrel =>
        {
            (kestrel.Limits.MaxConcurrentConnections, kestrel.Limits.KeepAliveTimeout) = (100, TimeSpan.FromSeconds(5));
            kestrel.Listen(endPoint);
        }).Build();
        _app.Run(async http => http.Response.StatusCode = await AnswerAsync(http.Request));
    }

    public Task StartAsync() => _app.StartAsync();

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task<int> AnswerAsync(HttpRequest request)
    {
        if (!HttpMethods.IsPost(request.Method) || request.Path.Value?.Split('/') is not ["", "follow", var token] || _manager() is not { } manager)
            return StatusCodes.Status404NotFound;
        var (hash, call) = (HashOf(token), request.Query.ContainsKey(Retry) ? Retry : "push");
        for (var tries = 0; tries < 3; tries++)
        {
            if (manager.Store.Read(state => state.Secrets.Values.FirstOrDefault(secret => Of(secret.Spec.Annotations)?[HookLabel] == hash)) is not { } secret)
                return StatusCodes.Status404NotFound;
            try
            {
                // Many calls are one change.
                if (Of(secret.Spec.Annotations)![CalledLabel] is not Retry and var waiting && waiting != call)
                    await manager.SubmitAsync(new ControlCall(Set(secret, (CalledLabel, call))), request.HttpContext.RequestAborted);
                return StatusCodes.Status202Accepted;
            }
            catch (ControlException)
            {
                // The leader has changed the labels at the same moment, or there is none.
            }
        }
        return StatusCodes.Status503ServiceUnavailable;
    }
}
