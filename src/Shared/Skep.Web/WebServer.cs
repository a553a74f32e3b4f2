using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Skep.Web;

/// <summary>Creates Kestrel servers without configuration files, environment variables and signal handlers. All settings are in the code.</summary>
public static class WebServer
{
    /// <param name="shutdownTimeout">How long open requests may go on when the server stops.</param>
    /// <param name="logs">Null for a server that logs nothing.</param>
    public static WebApplicationBuilder CreateBuilder(TimeSpan shutdownTimeout, Action<KestrelServerOptions> kestrel, ILoggerFactory? logs = null)
    {
        ArgumentNullException.ThrowIfNull(kestrel);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "skep" });
        if (logs is not null)
            builder.Services.AddSingleton(logs);
        builder.Services.AddLogging();
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = shutdownTimeout);
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(options =>
        {
            options.AddServerHeader = false;
            kestrel(options);
        });
        return builder;
    }

    /// <summary>Replaces the default lifetime, because the process decides when its servers stop.</summary>
    private sealed class NoLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
