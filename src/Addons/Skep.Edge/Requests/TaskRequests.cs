using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Http;
using Skep.Routes;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Edge.Requests;

/// <summary>How tasks are asked.</summary>
internal static class TaskRequests
{
    private const string GrpcType = "application/grpc";

    private static readonly ForwarderRequestConfig Usual = new() { ActivityTimeout = TimeSpan.FromHours(1), Version = HttpVersion.Version11 };

    /// <summary>Applications that speak gRPC speak HTTP/2, without TLS too.</summary>
    private static readonly ForwarderRequestConfig Http2 = Usual with { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };

#pragma warning disable CA5359 // Nobody can vouch for the address of a container. Without TLS, the network is trusted just as much.
    public static readonly SslClientAuthenticationOptions AnyCertificate = new() { RemoteCertificateValidationCallback = (_, _, _, _) => true };
#pragma warning restore CA5359

    public static string SchemeOf(Route route) => route.Protocol == TaskProtocol.Https ? "https" : "http";

    public static ForwarderRequestConfig SettingsOf(HttpContext http, Route route)
    {
        var isGrpc = HttpProtocol.IsHttp2(http.Request.Protocol) && IsGrpc(http.Request.ContentType);
        var settings = isGrpc || route.Protocol == TaskProtocol.H2c ? Http2 : Usual;
        return route.TimeLimit is { } limit ? settings with { ActivityTimeout = limit } : settings;
    }

    /// <summary>gRPC-Web is plain HTTP.</summary>
    private static bool IsGrpc(string? type) =>
        type?.StartsWith(GrpcType, StringComparison.OrdinalIgnoreCase) == true && type.AsSpan(GrpcType.Length) is [] or ['+' or ';', ..];
}
