using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Skep.Edge.Probes;
using Skep.Edge.Requests;
using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Edge;

/// <summary>What the controller makes of the edges' reports.</summary>
public sealed class ProbeResultsTests
{
    private static readonly DateTimeOffset s_start = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    /// <param name="rounds">Failed and total requests, four seconds apart.</param>
    [Theory]
    [InlineData("4/4 4/4", true)]
    [InlineData("40/40", false)] // one burst, as when a task is killed
    [InlineData("5/100 5/100 5/100", false)]
    [InlineData("3/9 3/9", true)] // one of three edges
    [InlineData("4/4 4/4 0/4", true)]
    [InlineData("4/4 4/4 0/4 0/4", false)]
    [InlineData("1/1 - - - - - 1/1 - - - - - 1/1 - -", true)] // a quiet site
    [InlineData("1/1 - - - - - 1/1 - - - - - 1/1 - - 0/1", false)]
    [InlineData("0/9 1/1 - - 1/1", true)] // a doubt
    [InlineData("0/9 0/9 - - 1/1", false)]
    public void Requests_count_as_failing_while_a_notable_share_keeps_failing(string rounds, bool isFailing)
    {
        var results = new RequestResults();
        foreach (var (index, round) in rounds.Split(' ').Index())
        {
            results.Note(round.Split('/') is [var failed, var total]
                ? [new("web", new(long.Parse(total, null), long.Parse(failed, null), 0), HasFailedLately: true)]
                : [], s_start.AddSeconds(4 * index));
        }
        Assert.Equal(isFailing, results.Failures.Any());
        results.Forgive("web", s_start);
        Assert.Empty(results.Failures);
        Assert.NotEqual(0, results.Traffic.Single().Value.Errors);
    }

    [Fact]
    public void A_host_port_is_probed_only_from_another_node()
    {
        var service = new Docker.Types.Service();
        service.Endpoint.Ports =
        [
            new() { Protocol = "tcp", PublishedPort = 5432, PublishMode = "host" },
            new() { Protocol = "tcp", PublishedPort = 8080, PublishMode = "ingress" },
        ];
        var target = Assert.Single(PortProber.TargetsOf([service]));
        Assert.Equal([5432, 8080], target.ProbedPorts(isSameNode: false));
        Assert.Equal([8080], target.ProbedPorts(isSameNode: true));
    }

    /// <param name="rounds">The failures among five requests in each round after the change; "-" for no request.</param>
    [Theory]
    [InlineData("-", true, false)]
    [InlineData("5", true, false)]
    [InlineData("55", false, true)]
    [InlineData("0", false, false)]
    [InlineData("----", false, false)]
    public void A_failing_service_stays_in_doubt_after_a_change(string rounds, bool isInDoubt, bool isFailing)
    {
        var results = new RequestResults();
        foreach (var (index, round) in $"55{rounds}".Index())
        {
            var now = s_start.AddSeconds(4 * index);
            results.Note(round == '-' ? [] : [new("web", new(5, round - '0', 0), HasFailedLately: true)], now);
            if (index == 1)
                results.Forgive("web", now);
        }
        Assert.Equal((isInDoubt, isFailing), (results.Doubts.Any(), results.Failures.Any()));
    }

    /// <param name="requests">Those of each round, after /old, /?id=1 and / were served. The last cannot be displaced.</param>
    [Theory]
    [InlineData("/=404 /=404 /wp-admin=404", true)]
    [InlineData("/wp-admin=404 /.env=404 /?id=2=404", false)]
    [InlineData("/old=404 /=200 /=200 /=200 /=200", false)]
    [InlineData("/=403 /=401", true)]
    [InlineData("/=401 /=401", false, true)]
    [InlineData("/=403 /=403", true, true)]
    [InlineData("/=403 /=403", false, true, "192.0.2.9")]
    [InlineData("/=302", true)] // each leads to /
    [InlineData("/old=301", false)]
    [InlineData("/=429", true)]
    [InlineData("/=416", false)]
    public void A_refusal_counts_only_if_many_requests_are_for_pages_that_were_served_before(
        string requests, bool isFailing, bool isGuarded = false, string client = "192.0.2.1")
    {
        var (outcomes, results) = (new RequestOutcomes(), new RequestResults());
        foreach (var (index, round) in ((string[])["/old=200 /?id=1=200 /=200", "", "", "", "", requests, requests, requests]).Index())
        {
            foreach (var request in round.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            {
                var target = request[..^4].Split('?');
                var http = new DefaultHttpContext
                {
                    Request = { Method = "GET", Path = target[0], QueryString = new(target.Length > 1 ? $"?{target[1]}" : "") },
                    Connection = { RemoteIpAddress = IPAddress.Parse(index == 0 ? "192.0.2.1" : client) },
                    Response = { StatusCode = int.Parse(request[^3..], null), Headers = { Location = "/" } },
                };
                outcomes.Add(http, "web", Stopwatch.GetTimestamp(), isGuarded);
            }
            results.Note(outcomes.Take(), s_start.AddSeconds(4 * index));
        }
        Assert.Equal(isFailing, results.Failures.Any());
    }

    [Theory]
    [InlineData("/cart/items/7", 500, "kind,POST:/cart/items,8/8/0/0")]
    [InlineData("/hook/s3cr3tT0ken", 500, "kind,POST:/hook/*,8/8/0/0")]
    [InlineData("/cart", 200, null)]
    public void A_kind_of_request_that_keeps_failing_is_found_however_rare_it_is(string path, int status, string? group)
    {
        var (outcomes, results) = (new RequestOutcomes(), new RequestResults());
        for (var round = 0; round < 4; round++)
        {
            for (var request = 0; request < 100; request++)
            {
                var http = request < 2
                    ? new DefaultHttpContext { Request = { Method = "POST", Path = path }, Response = { StatusCode = status } }
                    : new DefaultHttpContext { Request = { Method = "GET", Path = "/" } };
                http.Features.Set(IPAddress.Parse("10.0.0.1"));
                outcomes.Add(http, "web", Stopwatch.GetTimestamp(), isGuarded: false);
            }
            results.Note(outcomes.Take(), s_start.AddSeconds(4 * round));
        }
        var stored = RouteProbes.Read(new RouteProbes(1, []) { Requests = [.. results.Failures] }.ToLabels())!.Requests;
        Assert.Equal(group is null
            ? [] : [group, "task,10.0.0.1,400/8/0/0"], stored.SelectMany(failure => failure.Groups).Select(one => $"{one}"));
    }

    [Fact]
    public void A_request_is_counted_once_although_a_report_is_taken_meanwhile()
    {
        var (outcomes, taken) = (new RequestOutcomes(), new List<ServiceRequests>());
        var http = new DefaultHttpContext { Response = { StatusCode = 500 } };
        http.Features.Set<IHttpRequestLifetimeFeature>(new ObservedLifetime(() => taken.AddRange(outcomes.Take())));
        outcomes.Add(http, "web", Stopwatch.GetTimestamp(), isGuarded: false);
        Assert.Equal(new(1, 1, 0), Assert.Single(taken.Concat(outcomes.Take())).Counts);
    }

    private sealed class ObservedLifetime(Action onRead) : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted
        {
            get
            {
                onRead();
                return field;
            }
            set;
        }

        public void Abort() => throw new NotSupportedException();
    }

    [Theory]
    [InlineData(413, true)]
    [InlineData(422, false)]
    [InlineData(401, false)]
    public void A_post_that_worked_before_fails_only_if_its_content_cannot_be_the_reason(int status, bool isFailing)
    {
        var (outcomes, results) = (new RequestOutcomes(), new RequestResults());
        for (var round = 0; round < 5; round++)
        {
            var http = new DefaultHttpContext { Request = { Method = "POST" }, Response = { StatusCode = round == 0 ? 303 : status } };
            outcomes.Add(http, "web", Stopwatch.GetTimestamp(), isGuarded: false);
            results.Note(outcomes.Take(), s_start.AddSeconds(4 * round));
        }
        Assert.Equal(isFailing, results.Failures.Any());
    }

    [Theory]
    [InlineData("shop.test", "/", true)]
    [InlineData("shop.test", "/.env", false)]
    [InlineData("other.test", "/", false)]
    public void A_request_without_a_route_fails_for_the_service_that_served_its_page(string host, string path, bool isFailing)
    {
        static DefaultHttpContext Get(string host, string path, int status) =>
            new() { Request = { Method = "GET", Host = new(host), Path = path }, Response = { StatusCode = status } };
        var (outcomes, now) = (new RequestOutcomes(), Stopwatch.GetTimestamp());
        outcomes.Add(Get("shop.test", "/", 200), "web", now, isGuarded: false);
        outcomes.AddUnrouted(Get(host, path, 404), now);
        outcomes.AddUnrouted(Get(host, path, 404), now + (Stopwatch.Frequency * 3700));
        Assert.Equal(isFailing ? new(2, 0, 0, 1) : new RequestCounts(1, 0, 0), Assert.Single(outcomes.Take()).Counts);
    }

    [Theory]
    [InlineData("Authorization", "Bearer a", 1)]
    [InlineData("Authorization", "Bearer b", 0)]
    [InlineData("Cookie", "Bearer a", 0)]
    public void A_token_that_was_accepted_counts_when_it_is_refused_and_a_session_does_not(string header, string later, int failed)
    {
        var outcomes = new RequestOutcomes();
        foreach (var (value, status) in ((string, int)[])[("Bearer a", 200), (later, 401)])
        {
            var http = new DefaultHttpContext { Request = { Method = "GET", Headers = { [header] = value } }, Response = { StatusCode = status } };
            outcomes.Add(http, "web", Stopwatch.GetTimestamp(), isGuarded: false);
        }
        Assert.Equal(failed, Assert.Single(outcomes.Take()).Counts.Failed);
    }

    [Fact]
    public void A_new_login_fails_its_visitors_until_it_has_let_somebody_in()
    {
        var outcomes = new RequestOutcomes();
        long Failed(int status, bool isGuarded)
        {
            outcomes.Add(new DefaultHttpContext { Request = { Method = "GET" }, Response = { StatusCode = status } }, "web", Stopwatch.GetTimestamp(), isGuarded);
            return Assert.Single(outcomes.Take()).Counts.Failed;
        }
        Assert.Equal([0, 1, 0, 0], [Failed(200, isGuarded: false), Failed(401, isGuarded: true), Failed(200, isGuarded: true), Failed(401, isGuarded: true)]);
    }

    [Theory]
    [InlineData("3 3", true)]
    [InlineData("20 0 0", false)] // one burst, as when an edge starts
    [InlineData("1 1 1", false)]
    [InlineData("3 3 0", true)]
    [InlineData("3 3 0 0", false)]
    public void Packet_loss_takes_lost_probes_in_several_reports(string reports, bool isLossy)
    {
        var links = new LinkResults();
        foreach (var lost in reports.Split(' '))
            links.NotePeer("a", "b", new("", [], true, []) { LostProbes = int.Parse(lost, null) }, s_start);
        Assert.Equal(isLossy ? [LinkFailure.Loss] : [], links.Failures.Select(link => link.Cause));
    }

    [Fact]
    public void A_port_that_was_never_open_fails_if_its_node_is_the_exception()
    {
        var links = new LinkResults();
        links.NotePeer("a", "b", new("", [], true, EdgeReport.Ports), s_start);
        links.NotePeer("a", "c", new("", [], true, [80, EdgeReport.GossipPort]), s_start);
        Assert.Equal(new("a", "c", "443", s_start), Assert.Single(links.Failures));
        // So the firewall is only between a and c.
        links.NotePeer("b", "c", new("", [], true, EdgeReport.Ports), s_start);
        links.NotePeer("a", "c", new("", [], true, [80, EdgeReport.GossipPort]), s_start);
        Assert.Empty(links.Failures);
    }

    [Fact]
    public void Failed_handshakes_count_only_while_no_request_gets_through()
    {
        var (outcomes, results) = (new RequestOutcomes(), new RequestResults());
        for (var round = 0; round < 4; round++)
        {
            Assert.Equal(round < 2 ? [] : [round], results.Failures.Select(failure => (int)failure.Counts.Failed));
            outcomes.AddFailedHandshake("web");
            if (round == 3)
                outcomes.Add(new DefaultHttpContext(), "web", Stopwatch.GetTimestamp(), isGuarded: false);
            results.Note(outcomes.Take(), s_start.AddSeconds(4 * round));
        }
        Assert.Empty(results.Failures);
    }

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.1", "10.0.0.1")]
    [InlineData("10.0.0.1", "10.0.0.2", null)]
    public void The_task_is_known_if_all_failures_are_its_own(string first, string second, string? source)
    {
        var (outcomes, results) = (new RequestOutcomes(), new RequestResults());
        foreach (var (round, task) in ((string[])[first, first, second]).Index())
        {
            var http = new DefaultHttpContext { Response = { StatusCode = 502 } };
            http.Features.Set(new TaskFailure(IPAddress.Parse(task), IsCutOff: false));
            outcomes.Add(http, "web", Stopwatch.GetTimestamp(), isGuarded: false);
            results.Note(outcomes.Take(), s_start.AddSeconds(4 * round));
        }
        Assert.Equal(new(502, source), Assert.Single(results.Failures).Traits);
    }

    /// <param name="rounds">For ports 1 and 2: open, refused or timed out.</param>
    [Theory]
    [InlineData("oo ro", "1")]
    [InlineData("oo ot", "2")]
    [InlineData("rr", "1 2")]
    [InlineData("or or", "")]
    [InlineData("tt tt", "")]
    [InlineData("oo rr oo", "")]
    public void A_published_port_fails_if_it_was_open_or_if_all_refuse(string rounds, string failing)
    {
        var ports = new PortResults();
        foreach (var round in rounds.Split(' '))
        {
            var causes = round.Select((letter, index) => (index + 1, letter switch { 'o' => "", 'r' => ProbeFailure.Refused, _ => ProbeFailure.Timeout }));
            ports.Note("db", "b", [.. causes], s_start);
        }
        Assert.Equal(failing, string.Join(' ', ports.Failures.Select(failure => failure.Port)));
        Assert.True(failing.Length == 0 || ports.NodeFor("db", ["a", "b", "c", "d"]) == "b");
        ports.Due([]);
        Assert.Empty(ports.Failures);
    }

    /// <summary>A probe that is held up for 200 ms completes its handshake, so a few may arrive.</summary>
    [Fact]
    public async Task A_server_does_not_see_the_probes_of_its_port()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var (port, seen) = (((IPEndPoint)server.LocalEndpoint).Port, 0);
        for (var probe = 0; probe < 20; probe++)
            Assert.Equal(SocketError.Success, await EdgeChecks.ConnectAsync("127.0.0.1", port, TestContext.Current.CancellationToken));
        for (; server.Pending(); seen++)
            (await server.AcceptSocketAsync(TestContext.Current.CancellationToken)).Dispose();
        Assert.InRange(seen, 0, 10);
    }

    [Fact]
    public void A_page_is_forgotten_after_a_day_and_one_behind_a_login_is_not_public()
    {
        var (pages, request) = (new FoundPages(), new DefaultHttpContext { Request = { Path = "/" } }.Request);
        pages.Add(request, TimeSpan.FromDays(400));
        Assert.True(pages.Contains(request, TimeSpan.FromDays(400.9), FoundPages.Period));
        Assert.False(pages.Contains(request, TimeSpan.FromDays(401.1), FoundPages.Period));
        request.Headers.Cookie = "session=1";
        pages.Add(request, TimeSpan.FromDays(500));
        request.Headers.Remove("Cookie");
        Assert.False(pages.Contains(request, TimeSpan.FromDays(500), FoundPages.Period));
    }

    [Fact]
    public void Each_round_checks_a_bounded_number_of_pairs_until_every_node_was_in_one()
    {
        var edges = Enumerable.Range(0, 1000).Select(node => new ProbedEdge($"n{node}", "", "")).ToList();
        var (links, asked, reached) = (new LinkResults(), new HashSet<string>(), new HashSet<string>());
        for (var round = 0; round < 32; round++)
        {
            var pairs = links.Choose(edges);
            Assert.InRange(pairs.Count, LinkResults.MaxEdges, LinkResults.MaxEdges + 2);
            Assert.Equal(links.Failures.Count(), links.Failures.Count(link => pairs.Exists(pair => (pair.Edge.Node, pair.Peer.Node) == (link.From, link.To))));
            foreach (var (edge, peer) in pairs)
                links.NotePeer(edge.Node, peer.Node, new("", [], ReachesPeer: peer.Node != "n7", []), s_start);
            asked.UnionWith(pairs.Select(pair => pair.Edge.Node));
            reached.UnionWith(pairs.Select(pair => pair.Peer.Node));
        }
        Assert.Equal((1000, 1000), (asked.Count, reached.Count));
        Assert.Equal(["n7"], links.Failures.Select(link => link.To).Distinct());
        links.Choose(edges.FindAll(edge => edge.Node != "n7"));
        Assert.Empty(links.Failures);
    }

    [Fact]
    public void Only_a_port_that_was_open_before_is_a_failure()
    {
        var links = new LinkResults();
        links.NotePeer("a", "b", new("", [], true, [80]), s_start);
        Assert.Empty(links.Failures);
        links.NotePeer("a", "b", new("", [], true, []), s_start);
        Assert.Equal("80", Assert.Single(links.Failures).Cause);
        links.NotePeer("a", "b", new("", [], true, EdgeReport.Ports), s_start);
        links.NotePeer("a", "b", new("", [], true, []), s_start);
        Assert.Equal(LinkFailure.Outbound, Assert.Single(links.Failures).Cause);
    }

    [Fact]
    public void A_node_that_was_cut_off_from_the_start_fails_if_others_are_not()
    {
        var links = new LinkResults();
        links.NotePeer("a", "b", new("", [], true, EdgeReport.Ports), s_start);
        links.NotePeer("b", "c", new("", [], true, [EdgeReport.GossipPort]), s_start);
        links.NotePeer("c", "b", new("", [], true, []), s_start);
        Assert.Equal(new("c", "b", LinkFailure.Outbound, s_start), Assert.Single(links.Failures));
    }

    [Fact]
    public void A_failure_keeps_its_start_and_names_the_edges_unless_all_fail()
    {
        var (routes, web) = (new RouteResults(), new ProbeTarget("web", 80, 1));
        routes.Note(web, [("a", "connection_timeout"), ("b", "host_unreachable")], s_start);
        Assert.Empty(Assert.Single(routes.Failures).Nodes);
        routes.Note(web, [("a", ""), ("b", "host_unreachable")], s_start.AddSeconds(4));
        var failure = Assert.Single(routes.Failures);
        Assert.Equal((s_start, "b"), (failure.Since, Assert.Single(failure.Nodes)));
    }

    [Fact]
    public void The_results_survive_their_labels()
    {
        var probes = new RouteProbes(7, [new("web", 80, "no_tasks", s_start) { Nodes = ["a", "b"] }])
        {
            At = s_start,
            Links = [new("a", "b", "443", s_start)],
            Requests = [new("api", new(9, 2, 1, 3), s_start), new("web", new(9, 2, 1, 3), s_start) { Traits = new(500, "task") }],
            Ports = [new("db", 5432, ProbeFailure.Refused, s_start) { Nodes = ["a"] }],
        };
        Assert.Equivalent(probes, RouteProbes.Read(probes.ToLabels()), strict: true);
    }
}
