using System.Security.Cryptography;
using Skep.Api.Hosting;
using Skep.Client;
using Skep.Client.View;
using Skep.Dashboard;
using Skep.Docker.Access;
using Skep.View;

namespace Skep.Daemon;

/// <summary>Where the page is served, and to whom.</summary>
/// <param name="TokenFile">The file with the token that people need; null where they need a client certificate.</param>
public sealed record DashboardSettings(IPEndPoint Address, string? TokenFile, bool CanWrite);

/// <summary>The page for a team. It asks this skepd over a socket of its own, as skep dashboard does from elsewhere.</summary>
internal sealed class TeamDashboard : IAsyncDisposable
{
    /// <summary>Shorter tokens can be guessed.</summary>
    private const int ShortestToken = 16;

    private readonly List<IDisposable> _opened = [];
    private readonly DashboardServer _server;

    private TeamDashboard(DashboardSettings settings, string dataDir, ServerTls? tls, ILoggerFactory logs)
    {
        var options = new DashboardOptions
        {
            Address = settings.Address,
            Token = settings.TokenFile is { } file ? ReadToken(file) : null,
            Tls = tls is null ? null : listen => tls.Configure(listen, asksForCertificate: settings.TokenFile is null),
            CanWrite = settings.CanWrite,
            Admit = tls is null ? null : tls.AdmitAsync,
            OpenFor = Open,
        };
        var all = Open(Permit.All);
        _server = new DashboardServer(options, all.View, all.Usage, all.Cluster, logs);

        // The API keeps the permit, as it does for the docker command.
        (IClusterView View, IUsageView Usage, IClusterApi Cluster) Open(Permit permit)
        {
            var api = DockerApi.Connect(SocketOf(dataDir).ToString(), permit: permit, retry: RetryPolicy.NoWait);
            var view = new SkepView(api);
            var usage = new AgentUsage(api, view, TimeProvider.System);
            _opened.AddRange(usage, api);
            return (view, usage, new DockerClusterApi(api));
        }
    }

    /// <summary>Only root gets to this socket, since the data directory is closed to others.</summary>
    public static ListenAddress.Unix SocketOf(string dataDir) => new(Path.Combine(dataDir, "dashboard.sock"));

    /// <summary>Serves the page. If that cannot be, the log says why, and the manager goes on without it.</summary>
    public static async Task<TeamDashboard?> TryStartAsync(DashboardSettings settings, string dataDir, ServerTls? tls, ILoggerFactory logs)
    {
        TeamDashboard? dashboard = null;
        try
        {
            dashboard = new TeamDashboard(settings, dataDir, tls, logs);
            await dashboard._server.StartAsync();
            return dashboard;
        }
        catch (Exception e) when (StartFailure.IsExpected(e))
        {
            logs.CreateLogger("skepd").NoDashboard(StartFailure.Describe(e));
            if (dashboard is not null)
                await dashboard.DisposeAsync();
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _opened.ForEach(opened => opened.Dispose());
    }

    /// <summary>Reads the token, or makes one if there is no such file yet.</summary>
    internal static string ReadToken(string file)
    {
        if (!File.Exists(file))
        {
            using var made = new StreamWriter(file, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite });
            made.WriteLine(RandomNumberGenerator.GetHexString(32, lowercase: true));
        }
        else if ((File.GetUnixFileMode(file) & ~(UnixFileMode.UserRead | UnixFileMode.UserWrite)) != 0)
        {
            throw new OptionsException($"the dashboard's token is readable by other users: chmod 600 {file}");
        }
        var token = File.ReadAllText(file).Trim();
        return token.Length >= ShortestToken ? token : throw new OptionsException(
            $"the token in {file} is shorter than {ShortestToken} characters. Remove the file, and skepd generates one");
    }
}
