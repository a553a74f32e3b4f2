using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Skep.Client;
using Skep.Images;

namespace Skep.Cli.Images;

/// <summary>Images of the user's own engine, by his docker command.</summary>
internal static class LocalDocker
{
    /// <summary>Builds services of a Compose project. What docker compose says is on standard error.</summary>
    /// <param name="options">Those that choose files, profiles and variables.</param>
    public static async Task BuildAsync(IReadOnlyList<string> options, IEnumerable<string> services, CancellationToken cancellation)
    {
        var hasPlugin = (await RunAsync("docker", ["compose", "version"], output: null, cancellation)).Code == 0;
        var (program, first) = hasPlugin ? ("docker", new[] { "compose" }) : ("docker-compose", []);
        // The builder's notes have the time in them: with them, no two images are the same.
        using var process = Start(program, [.. first, .. options, "build", .. services], redirectsErrors: false, ("BUILDX_NO_DEFAULT_ATTESTATIONS", "1"));
        await using var errors = Console.OpenStandardError();
        await process.StandardOutput.BaseStream.CopyToAsync(errors, cancellation);
        await process.WaitForExitAsync(cancellation);
        if (process.ExitCode != 0)
            throw new CommandException("docker compose build failed; see its output above");
    }

    /// <summary>The id of an image, which changes with its content, and the platform that it is for, such as linux/amd64.</summary>
    public static async Task<(string Id, string Platform)> InspectAsync(string image, CancellationToken cancellation)
    {
        using var output = new MemoryStream();
        var (code, errors) = await RunAsync("docker", ["image", "inspect", "--format", "{{.Id}} {{.Os}}/{{.Architecture}}", image], output, cancellation);
        return code == 0 && Encoding.UTF8.GetString(output.ToArray()).Trim().Split(' ') is [var id, var platform] ? (id, platform) : throw new CommandException(
            $"the local engine has no image {image}: {errors}");
    }

    /// <summary>Takes an image out of the engine, into a temporary file.</summary>
    public static async Task<ImageArchive> SaveAsync(string image, CancellationToken cancellation)
    {
        var file = Path.GetTempFileName();
        try
        {
            await using (var output = File.Create(file))
            {
                var (code, errors) = await RunAsync("docker", ["image", "save", image], output, cancellation);
                if (code != 0)
                    throw new CommandException($"cannot export {image} from the local engine: {errors}");
            }
            return await ImageArchive.OpenAsync(file, cancellation);
        }
        catch
        {
            File.Delete(file);
            throw;
        }
    }

    private static async Task<(int Code, string Errors)> RunAsync(string program, string[] arguments, Stream? output, CancellationToken cancellation)
    {
        using var process = Start(program, arguments, redirectsErrors: true);
        try
        {
            var errors = process.StandardError.ReadToEndAsync(cancellation);
            await process.StandardOutput.BaseStream.CopyToAsync(output ?? Stream.Null, cancellation);
            await process.WaitForExitAsync(cancellation);
            return (process.ExitCode, (await errors).Trim());
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw;
        }
    }

    private static Process Start(string program, string[] arguments, bool redirectsErrors, params ReadOnlySpan<(string Name, string Value)> variables)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = redirectsErrors };
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception)
        {
            throw new CommandException(
                $"{program} is not installed on this machine, and is needed to build and push images. Install "
                + "docker-cli and docker-compose-plugin (docker-compose in Debian and Ubuntu)");
        }
    }
}
