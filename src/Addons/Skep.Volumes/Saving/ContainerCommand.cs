using System.Text.Json.Nodes;

namespace Skep.Volumes.Saving;

/// <summary>Runs a command in a container of a service, as docker exec does, by the engine of the helper's own node.</summary>
internal static class ContainerCommand
{
    /// <summary>So many bytes of its errors are told.</summary>
    private const int LastWords = 300;

    private static readonly TimeSpan Limit = TimeSpan.FromHours(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <param name="what">What people call the command. Its own words may hold a password.</param>
    /// <param name="service">The service's id.</param>
    /// <exception cref="IOException">It fails.</exception>
    public static async Task RunAsync(string what, string service, IEnumerable<string> command)
    {
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            using var engine = DockerApi.Connect($"unix://{VolumeProgram.UsualSocket}");
            if (await engine.ListAsync<Types.IdResponse>("/containers/json", limit.Token, ("label", $"com.docker.swarm.service.id={service}")) is not [var container, ..])
                throw new CommandException("no container of the service runs");
            var id = await engine.CreateAsync($"/containers/{container.ID}/exec", new Types.ExecConfig { AttachStderr = true, Cmd = [.. command] }, limit.Token);
            byte[] said = [];
            await using (var errors = await engine.FollowAsync($"/exec/{id}/start", new JsonObject(), limit.Token))
            {
                await foreach (var (_, part) in LogStream.ReadFramesAsync(errors, limit.Token))
                    said = [.. said.Concat(part).TakeLast(LastWords)];
            }
            JsonNode? code;
            while ((code = (await engine.GetAsync($"/exec/{id}/json", limit.Token))["ExitCode"]) is null)
                await Task.Delay(Pause, limit.Token);
            if (code.GetValue<int>() != 0)
                throw new CommandException($"exit code {code}. {Encoding.UTF8.GetString(said)}".Trim());
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            throw new IOException($"{what} failed: {(e is CommandException ? e.Message : $"it has not ended after {Limit.TotalHours} hours")}");
        }
    }
}
