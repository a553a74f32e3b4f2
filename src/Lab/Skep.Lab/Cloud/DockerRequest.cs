using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Skep.Docker;
using Skep.Docker.Json;

namespace Skep.Lab.Cloud;

/// <summary>One request of a Docker client, as it comes over a connection.</summary>
/// <param name="Target">The path and the query.</param>
/// <param name="Headers">The lines between the first one and the body, without that of the body's length.</param>
internal sealed record DockerRequest(string Method, string Target, IReadOnlyList<string> Headers, byte[] Body)
{
    private const int MostBytes = 1 << 20;
    private const string Length = "Content-Length:";

    /// <summary>The path without the version of the API.</summary>
    public string Path => Target.Split('?')[0] is var path && path.Split('/', 3) is ["", ['v', .. var version], var rest] && ApiVersion.TryParse(version, out _) ? $"/{rest}" : path;

    /// <summary>Whether something other than requests may follow.</summary>
    public bool OpensStream => Headers.Any(header => header.StartsWith("Upgrade:", StringComparison.OrdinalIgnoreCase) || header.StartsWith("Transfer-Encoding:", StringComparison.OrdinalIgnoreCase));

    /// <exception cref="CommandException">The body has another form.</exception>
    public T Read<T>()
    {
        try
        {
            return JsonSerializer.Deserialize(Body, GoJson.TypeOf<T>())!;
        }
        catch (JsonException e)
        {
            throw new CommandException($"invalid JSON: {e.Message}");
        }
    }

    /// <summary>Reads the next request; null at the end of the connection, or when it brings something else.</summary>
    public static async Task<DockerRequest?> ReadAsync(PipeReader input)
    {
        while (true)
        {
            var read = await input.ReadAsync();
            if (Parse(read.Buffer, out var end) is { } request)
            {
                input.AdvanceTo(end);
                return request;
            }
            if (read.IsCompleted || read.Buffer.Length > MostBytes)
                return null;
            input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    public byte[] ToBytes() =>
        [.. Encoding.Latin1.GetBytes(string.Join("\r\n", [$"{Method} {Target} HTTP/1.1", .. Headers, .. Body.Length > 0 ? new[] { $"{Length} {Body.Length}" } : []]) + "\r\n\r\n"), .. Body];

    private static DockerRequest? Parse(ReadOnlySequence<byte> received, out SequencePosition end)
    {
        var reader = new SequenceReader<byte>(received);
        end = default;
        if (!reader.TryReadTo(out ReadOnlySequence<byte> head, "\r\n\r\n"u8))
            return null;
        var lines = Encoding.Latin1.GetString(head).Split("\r\n");
        var size = lines.FirstOrDefault(line => line.StartsWith(Length, StringComparison.OrdinalIgnoreCase)) is { } given && int.TryParse(given[Length.Length..], NumberStyles.AllowLeadingWhite, CultureInfo.InvariantCulture, out var bytes) ? bytes : 0;
        if (lines[0].Split(' ') is not [var method, var target, _] || !reader.TryReadExact(size, out var body))
            return null;
        end = reader.Position;
        return new DockerRequest(method, target, [.. lines.Skip(1).Where(line => !line.StartsWith(Length, StringComparison.OrdinalIgnoreCase))], body.ToArray());
    }
}
