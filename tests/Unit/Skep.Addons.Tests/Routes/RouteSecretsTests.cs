using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Routes;

public sealed class RouteSecretsTests
{
    private const string Hash = "$apr1$SECRET$nqEu2b4C8VmgHw.ewdtsY/";

    [Theory]
    [InlineData($"""
        skep.ports=a.test/api:80/https
        skep.edge.login=ann:{Hash}
        skep.edge.request-header.Authorization=Bearer SECRET
        skep.edge.response-header.Server=
        skep.edge.redirect=www.a.test
        skep.edge.max-body=1m
        skep.edge.sticky=true
        """)]
    [InlineData($"""
        traefik.enable=true
        traefik.http.routers.r.rule=Host(`a.test`) && (Header(`X-Token`, `)SECRET`) || QueryRegexp("key", "SECRET"))
        traefik.http.routers.r.middlewares=login,ask,token,strip
        traefik.http.routers.r.entrypoints=websecure
        traefik.http.routers.r.tls.certresolver=le
        traefik.http.services.s.loadbalancer.server.port=80
        traefik.http.services.s.loadbalancer.healthcheck.headers.Authorization=SECRET
        traefik.http.middlewares.login.BasicAuth.Users=ann:{Hash},bob:{Hash}
        traefik.http.middlewares.login.BasicAuth.RemoveHeader=true
        traefik.http.middlewares.ask.forwardauth.address=http://ann:SECRET@web:9091/verify?key=SECRET
        traefik.http.middlewares.ask.forwardauth.trustForwardHeader=true
        traefik.http.middlewares.token.headers.customRequestHeaders.Authorization=SECRET
        traefik.http.middlewares.token.headers.customResponseHeaders.X-Key=SECRET
        traefik.http.middlewares.token.headers.stsSeconds=60
        traefik.http.middlewares.strip.stripprefix.prefixes=/api
        traefik.http.middlewares.unused.digestauth.users=ann:realm:SECRET
        traefik.http.middlewares.other.plugin.bouncer.apiKey=SECRET
        traefik.frontend.auth.basic=ann:SECRET
        """)]
    [InlineData($$$"""
        caddy=a.test
        caddy.tls.dns=cloudflare SECRET
        caddy.@api=path /api/*
        caddy.basic_auth=/admin/* bcrypt
        caddy.basic_auth.path={{{Hash}}}
        caddy.forward_auth=web:9091
        caddy.forward_auth.uri=/verify?key=SECRET
        caddy.header.X-Key=SECRET
        caddy.header.-Server=
        caddy.request_header_1=@api Authorization "Bearer SECRET"
        caddy.1_handle_path=/files/*
        caddy.1_handle_path.reverse_proxy={{upstreams 81}}
        caddy.reverse_proxy={{upstreams 80}}
        caddy.reverse_proxy.header_up=Authorization SECRET
        caddy.reverse_proxy.header_down=-Server
        caddy_1.acme_dns=cloudflare SECRET
        """)]
    public void Masked_labels_have_no_credentials_and_give_the_same_routes(string text)
    {
        var labels = text.Split('\n').Select(line => line.Split('=', 2)).ToDictionary(label => label[0], label => label[1]);
        var masked = labels.ToDictionary(label => label.Key, label => RouteSecrets.Mask(label.Key, label.Value));

        Assert.DoesNotContain("SECRET", string.Join('\n', masked.Values));
        Assert.Equal(Describe(labels), Describe(masked));
    }

    private static List<string> Describe(Dictionary<string, string> labels)
    {
        var table = new RouteTable([new("bank_web", labels)]);
        Assert.Empty(table.Faults);
        Assert.NotEmpty(table.Routes);
        return [.. table.Routes.Select(route => $"{route.Rule.Hosts[0]} {route.Port} {route.IsHttp} {route.IsHttps} "
            + string.Join(' ', route.Steps.Select(step => step.GetType().Name)))];
    }
}
