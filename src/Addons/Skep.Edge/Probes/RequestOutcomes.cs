using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Skep.Edge.Requests;
using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>Counts the requests of each service on one edge, and how many failed, until the controller takes the counts.</summary>
internal sealed class RequestOutcomes
{
    /// <summary>A client that leaves sooner has changed its mind.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    private static readonly RequestCounts s_passed = new(1, 0, 0), s_error = new(1, 1, 0), s_unanswered = new(1, 0, 1),
        s_missing = new(1, 0, 0, 1);

    private static readonly TimeSpan s_lately = TimeSpan.FromSeconds(15);

    /// <summary>A route may be removed or closed on purpose, so its visitors count as failing no longer than this.</summary>
    private static readonly TimeSpan s_changedRoute = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<string, Counter> _services = new();

    /// <summary>The service that has last served a hostname, by its hash.</summary>
    private readonly Counter?[] _byHost = new Counter?[1024];

    /// <param name="began">A timestamp.</param>
    /// <param name="isGuarded">Whether the route has a login or an allow list.</param>
    public void Add(HttpContext http, string service, long began, bool isGuarded)
    {
        var counter = _services.GetOrAdd(service, static _ => new());
        var (status, now) = (http.Response.StatusCode, Stopwatch.GetElapsedTime(0, began));
        var failure = http.Features.Get<TaskFailure>();
        var hasLeft = (!http.Response.HasStarted || (failure is not null && status < StatusCodes.Status300MultipleChoices && IsHeldUp(http)))
            && http.RequestAborted.IsCancellationRequested;
        if (failure is { IsCutOff: true })
            counter.Add(http, s_error, 0, failure);
        else if (hasLeft)
            counter.Add(http, Stopwatch.GetElapsedTime(began) >= s_patience ? s_unanswered : s_passed, 0, failure);
        else if (status >= StatusCodes.Status500InternalServerError)
            counter.Add(http, s_error, status, failure);
        else if (status is < StatusCodes.Status300MultipleChoices or StatusCodes.Status304NotModified
            || (status < StatusCodes.Status400BadRequest && HttpMethods.IsPost(http.Request.Method)))
            AddFound(http, counter, isGuarded, now);
        else
            counter.Add(http, IsLost(http, counter, isGuarded, now) ? s_missing : s_passed, status, failure);
    }

    /// <summary>A request that no route takes is a failure of the service that served its page until lately.</summary>
    public void AddUnrouted(HttpContext http, long began)
    {
        if (http.Response.StatusCode != StatusCodes.Status404NotFound || OwnerOf(http.Request) is not { } counter
            || !counter.Pages.Contains(http.Request, Stopwatch.GetElapsedTime(0, began), s_changedRoute))
            return;
        counter.Add(http, s_missing, StatusCodes.Status404NotFound, null);
    }

    public void AddFailedHandshake(string service) =>
        _services.GetOrAdd(service, static _ => new()).Add(null, s_missing, FailureTraits.FailedHandshake, null);

    public List<ServiceRequests> Take()
    {
        var taken = new List<ServiceRequests>();
        foreach (var (service, counter) in _services)
        {
            if (counter.Take(service) is { Counts.Total: > 0 } requests)
            {
                taken.Add(requests);
                counter.UsedAt = Stopwatch.GetTimestamp();
            }
            else if (Stopwatch.GetElapsedTime(counter.UsedAt) > FoundPages.Period)
                _services.TryRemove(service, out _);
        }
        return taken;
    }

    private ref Counter? OwnerOf(HttpRequest request) =>
        ref _byHost[(uint)request.Headers.Host.ToString().GetHashCode(StringComparison.Ordinal) % _byHost.Length];

    private void AddFound(HttpContext http, Counter counter, bool isGuarded, TimeSpan now)
    {
        var request = http.Request;
        if (isGuarded && !counter.HasAdmitted)
            counter.HasAdmitted = true;
        counter.Pages.Add(request, now);
        ref var owner = ref OwnerOf(request);
        if (owner != counter)
            owner = counter;
        counter.Add(http, s_passed, 0, null);
    }

    /// <summary>Whether the task, and not the client, is why a response is incomplete. One without a length may be a stream.</summary>
    private static bool IsHeldUp(HttpContext http) => http.Response.ContentLength < WatchedBody.MinLength || http.Features.Get<WatchedBody>()?.IsSlow == true;

    /// <summary>A new guard that has let nobody in may be a mistake, like a route that is gone.</summary>
    private static bool IsLost(HttpContext http, Counter counter, bool isGuarded, TimeSpan now) =>
        isGuarded && !counter.HasAdmitted && http.Response.StatusCode is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden
            ? counter.Pages.Contains(http.Request, now, s_changedRoute)
            : IsDenied(http, isGuarded, counter.Pages, now) && counter.Pages.Contains(http.Request, now, FoundPages.Period);

    /// <summary>A session may expire, and a guard is meant to refuse strangers. A browser first asks without its password.</summary>
    private static bool IsDenied(HttpContext http, bool isGuarded, FoundPages found, TimeSpan now) => http.Response.StatusCode switch
    {
        StatusCodes.Status403Forbidden or StatusCodes.Status404NotFound when isGuarded => found.KnowsClient(http.Request, now),
        StatusCodes.Status401Unauthorized when isGuarded => http.Request.Headers.Authorization.Count > 0 && found.KnowsClient(http.Request, now),
        StatusCodes.Status405MethodNotAllowed or StatusCodes.Status413PayloadTooLarge or StatusCodes.Status429TooManyRequests => true,
        // A form may be filled in wrongly, and an object deleted twice.
        _ when !HttpMethods.IsGet(http.Request.Method) => false,
        StatusCodes.Status400BadRequest or StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden =>
            !FoundPages.HasCredentials(http.Request) || (http.Request.Headers.Authorization.Count > 0 && found.KnowsClient(http.Request, now)),
        StatusCodes.Status412PreconditionFailed or StatusCodes.Status416RangeNotSatisfiable => false,
        > StatusCodes.Status400BadRequest => true,
        >= StatusCodes.Status301MovedPermanently and <= StatusCodes.Status308PermanentRedirect => http.Response.Headers.SetCookie.Count == 0
            && http.Response.Headers.Location is [{ } target] && (target == http.Request.GetEncodedPathAndQuery() || target == http.Request.GetEncodedUrl()),
        _ => false,
    };

    /// <summary>A request adds to exactly one count, so it cannot be split between two reports.</summary>
    private sealed class Counter
    {
        public readonly FoundPages Pages = new();
        public long UsedAt = Stopwatch.GetTimestamp();

        /// <summary>Whether a login or an allow list has let a request through.</summary>
        public bool HasAdmitted;

        private readonly FailingGroups _groups = new();
        private readonly Lock _lock = new();
        private long _passed;
        private RequestCounts _failed;
        private long _failedAt;
        private FailureTraits? _traits;

        /// <param name="http">Null for a failed handshake.</param>
        public void Add(HttpContext? http, RequestCounts outcome, int status, TaskFailure? failure)
        {
            if (http is not null)
                _groups.Add(http, outcome);
            if (outcome.Failed == 0)
            {
                Interlocked.Increment(ref _passed);
                return;
            }
            var traits = new FailureTraits(status, failure?.Task.ToString() ?? FailureTraits.Edge);
            lock (_lock)
                (_failed, _failedAt, _traits) =
                    (RequestCounts.Sum([_failed, outcome]), Stopwatch.GetTimestamp(), _traits?.Intersect(traits) ?? traits);
        }

        public ServiceRequests Take(string service)
        {
            lock (_lock)
            {
                var counts = _failed with { Total = _failed.Total + Interlocked.Exchange(ref _passed, 0) };
                var taken = new ServiceRequests(service, counts, Stopwatch.GetElapsedTime(_failedAt) < s_lately)
                {
                    Traits = _traits,
                    Groups = _groups.Take(),
                };
                (_failed, _traits) = (default, null);
                return taken;
            }
        }
    }
}
