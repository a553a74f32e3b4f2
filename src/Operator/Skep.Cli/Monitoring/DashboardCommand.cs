using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Client;
using Skep.Client.View;
using Skep.Dashboard;
using Skep.Operations.Containers;
using Skep.Operations.Monitoring;

namespace Skep.Cli.Monitoring;

/// <summary>skep dashboard shows the cluster in a browser on this machine.</summary>
internal static class DashboardCommand
{
    public static Command Create(Option<string?> host)
    {
        var listen = new Option<string>("--listen")
        {
            Description = "Local address to listen on",
            DefaultValueFactory = _ => "127.0.0.1:0",
            HelpName = "IP:PORT",
        };
        var write = new Option<bool>("--write")
        {
            Description = "Allow rollbacks, changes to services and nodes, and shells in containers",
        };
        var noBrowser = new Option<bool>("--no-browser") { Description = "Only print the address" };
        return new Command("dashboard", """
            Open the web dashboard. This command serves it, so nothing is installed on the managers, and stock
            managers work too. The printed URL grants access until the command exits.

            Examples:
              skep dashboard
              skep -H ssh://root@10.0.0.1 dashboard --write
            """) { listen, write, noBrowser }.Does(async (arguments, cancellation) =>
        {
            var address = AddressOf(arguments.GetRequiredValue(listen));
            using var api = DockerApi.Connect(arguments.GetValue(host), retry: RetryPolicy.NoWait);
            var view = await ClusterViews.OpenAsync(api, cancellation);
            var options = new DashboardOptions { Address = address, Token = RandomNumberGenerator.GetHexString(32, lowercase: true), CanWrite = arguments.GetValue(write), OnlyLocalNames = IPAddress.IsLoopback(address.Address) };
            using var usage = new AgentUsage(api, view, TimeProvider.System);
            await using var server = new DashboardServer(options, view, usage, await StockHistory.OpenAsync(api, cancellation), NullLoggerFactory.Instance, new ContainerShells(api, arguments.GetValue(host)),
                new DashboardProjects(arguments.Context(), api));
            await StartAsync(server, address, cancellation);
            Console.WriteLine(server.Address);
            if (!options.OnlyLocalNames)
                Console.Error.WriteLine(
                    "Warning: the dashboard is served without TLS, so anyone who can read the traffic can use it. "
                    + "Prefer an ssh tunnel to 127.0.0.1.");
            var isOpen = !arguments.GetValue(noBrowser) && TryOpen(server.Address);
            Console.Error.WriteLine(isOpen ? "Opening the dashboard in your browser. Press Ctrl-C to stop."
                : "Open this URL in a browser. Press Ctrl-C to stop.");
            await EndAsync(cancellation);
        });
    }

    private static IPEndPoint AddressOf(string text) => text.LastIndexOf(':') is var colon and > 0 && !text.EndsWith(']') && IPEndPoint.TryParse(text, out var address) && colon < text.Length - 1
        ? address
        : throw new CommandException($"invalid listen address '{text}': use IP:PORT, such as 127.0.0.1:8080");

    private static async Task StartAsync(DashboardServer server, IPEndPoint address, CancellationToken cancellation)
    {
        try
        {
            await server.StartAsync(cancellation);
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException)
        {
            throw new CommandException($"cannot listen on {address} ({e.Message}). Choose another address with --listen");
        }
    }

    /// <summary>Where there is a desktop, there is a program that opens addresses.</summary>
    private static bool TryOpen(Uri address)
    {
        if (!OperatingSystem.IsMacOS() && (Environment.GetEnvironmentVariable("DISPLAY") ?? Environment.GetEnvironmentVariable("WAYLAND_DISPLAY")) is null)
            return false;
        try
        {
            // What the browser has to say would only disturb here.
            using var opener = ChildProcess.Start(new ProcessStartInfo(OperatingSystem.IsMacOS() ? "open" : "xdg-open", [address.ToString()])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            });
            return opener is not null;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false;
        }
    }

    private static async Task EndAsync(CancellationToken cancellation)
    {
        try
        {
            await Task.Delay(Timeout.Infinite, cancellation);
        }
        catch (OperationCanceledException)
        {
            // The person has seen enough.
        }
    }
}
