using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Images;
using Skep.Images.Builds;
using Skep.Operations.Sources;
using Skep.Planning;

namespace Skep.Operations.Builds;

/// <summary>The engine that builds.</summary>
/// <param name="Name">Its hostname.</param>
/// <param name="Platform">Such as linux/amd64.</param>
public sealed record LocalEngine(string Name, string Platform);

/// <summary>The engine that builds: the one that the user's docker command talks to, unless that is a manager's which the user may not use.</summary>
/// <param name="address">Another engine than that of the docker command; empty for this machine's.</param>
/// <param name="manager">Null unless the docker command talks to the manager in use.</param>
/// <param name="sharesConnection">Whether the cluster's connection has the same rights on the engine as the docker command.</param>
public sealed class LocalDocker(string? address, ManagerWatch? manager = null, bool sharesConnection = false) : IDisposable
{
    private const string HostVariable = "SKEP_BUILD_HOST";

    private DockerApi? _own;
    private bool _followsManager = true;

    internal DockerApi Api => sharesConnection ? manager!.Api : _own ??= DockerApi.Connect(
        new SocketsHttpHandler { ConnectCallback = (_, _) => ValueTask.FromResult<Stream>(Dial()), UseProxy = false }, "the build engine");

    /// <param name="host">The value of -H, which only says where to deploy.</param>
    public static async Task<LocalDocker> ForAsync(DockerApi cluster, string? host, CancellationToken cancellation)
    {
        if (Environment.GetEnvironmentVariable(HostVariable) is [_, ..] chosen)
            return new(chosen);
        if (host is not null)
            return new(address: null);
        var isAdmin = await cluster.PermitAsync(cancellation) == Docker.Access.Permit.All;
        return isAdmin || await cluster.MayUseEngineAsync(cancellation)
            ? new(address: null, new ManagerWatch(cluster), sharesConnection: isAdmin)
            : new(address: "");
    }

    /// <summary>The engine that has the user's own images. Another manager may have an older image of the same name.</summary>
    public static async Task<LocalDocker> ForOwnImagesAsync(DockerApi cluster, string? host, CancellationToken cancellation)
    {
        var docker = await ForAsync(cluster, host, cancellation);
        docker._followsManager = false;
        return docker;
    }

    /// <inheritdoc cref="ManagerWatch.RunAsync"/>
    internal Task<T> WatchAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancellation) =>
        manager is null ? work(cancellation) : manager.RunAsync(work, cancellation);

    /// <exception cref="CommandException">It cannot be reached.</exception>
    public async Task<LocalEngine> EngineAsync(CancellationToken cancellation)
    {
        try
        {
            var info = await Api.InfoAsync(cancellation);
            return info.Architecture is [_, ..] architecture
                ? new(info.Name, $"{info.OSType}/{BuildPlatform.Normalize(architecture)}")
                : throw new CommandException("the manager has no running engine");
        }
        catch (CommandException e)
        {
            var errors = await ReadAsync(["version"], cancellation) is (null, var said) ? said : e.Message;
            throw new CommandException(address is not null
                ? $"cannot build: {(address.Length > 0 ? address : "this machine's Docker Engine")} does not answer. "
                    + $"To build elsewhere, set {HostVariable}. Docker says: {errors}"
                : "cannot build: the engine of your Docker context or DOCKER_HOST does not answer. Start that engine, "
                    + $"or choose another context (-H only says where to deploy). Docker says: {errors}");
        }
    }

    public void Dispose()
    {
        _own?.Dispose();
        manager?.Dispose();
    }

    /// <returns>Null if the engine has no such image, or cannot be reached.</returns>
    public async Task<LocalImage?> FindAsync(string image, CancellationToken cancellation)
    {
        var (output, _) = await ReadAsync(["image", "inspect", "--", image], cancellation);
        return output is not null && JsonNode.Parse(output) is JsonArray and [{ } json, ..] ? LocalImage.Parse(json) : null;
    }

    /// <returns>Why it has failed; null if it has not.</returns>
    public async Task<string?> TryPullAsync(string image, string platform, CancellationToken cancellation) =>
        await ReadAsync(["image", "pull", "--quiet", "--platform", platform, "--", image], cancellation) is (null, var errors)
            ? errors : null;

    /// <summary>Runs a program with all its output on standard error.</summary>
    /// <param name="input">Its standard input; null for that of skep.</param>
    /// <returns>Whether it has succeeded.</returns>
    public async Task<bool> RunVisiblyAsync(ProcessStartInfo start, string? input, CancellationToken cancellation)
    {
        start.RedirectStandardInput = input is not null;
        using var process = Start(start);
        await using var errors = Console.OpenStandardError();
        try
        {
            var copy = process.StandardOutput.BaseStream.CopyToAsync(errors, cancellation);
            await ComposeProgram.WriteInputAsync(process, input, cancellation);
            await copy;
            await process.WaitForExitAsync(cancellation);
            return process.ExitCode == 0;
        }
        catch (OperationCanceledException) when (manager?.Lost.IsCancellationRequested == true)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    /// <summary>Takes an image out of the engine, into a temporary file.</summary>
    public Task<ImageArchive> SaveAsync(string image, CancellationToken cancellation) => ImageArchive.SaveAsync(async output =>
    {
        var (code, errors) = await RunAsync(["image", "save", image], output, cancellation);
        if (code != 0)
            throw new CommandException($"cannot export {image} from the local engine: {errors}");
    }, cancellation);

    /// <returns>No output if it has failed.</returns>
    private async Task<(string? Output, string Errors)> ReadAsync(string[] arguments, CancellationToken cancellation)
    {
        using var output = new MemoryStream();
        var (code, errors) = await RunAsync(arguments, output, cancellation);
        return (code == 0 ? Encoding.UTF8.GetString(output.ToArray()).Trim() : null, errors);
    }

    private async Task<(int Code, string Errors)> RunAsync(string[] arguments, Stream output, CancellationToken cancellation)
    {
        using var process = Start(new("docker", arguments) { RedirectStandardError = true });
        try
        {
            var errors = process.StandardError.ReadToEndAsync(cancellation);
            await process.StandardOutput.BaseStream.CopyToAsync(output, cancellation);
            await process.WaitForExitAsync(cancellation);
            return (process.ExitCode, (await errors).Trim());
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw;
        }
    }

    private ProcessStream Dial() => new(
        Start(new("docker", ["system", "dial-stdio"]) { RedirectStandardInput = true, RedirectStandardError = true }),
        failure => new CommandException(failure.Errors));

    private Process Start(ProcessStartInfo start)
    {
        if (address is not null)
        {
            foreach (var name in (string[])["DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_TLS", "DOCKER_TLS_VERIFY", "DOCKER_CERT_PATH"])
                start.Environment.Remove(name);
            start.Environment[address.Length > 0 ? "DOCKER_HOST" : "DOCKER_CONTEXT"] = address.Length > 0 ? address : "default";
        }
        else if (_followsManager && manager?.Api.Endpoint is { HasManagerList: true } inUse)
        {
            start.Environment["DOCKER_HOST"] = inUse.Address;
        }
        start.RedirectStandardOutput = true;
        try
        {
            return ChildProcess.Start(start);
        }
        catch (Win32Exception)
        {
            throw new CommandException(
                $"{start.FileName} is not installed on this machine, and is needed to build and push images. "
                + "See https://docs.docker.com/engine/install/");
        }
    }
}
