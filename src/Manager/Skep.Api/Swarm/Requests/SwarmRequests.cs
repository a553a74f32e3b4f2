using System.Buffers;
using System.Globalization;
using System.Text.Json;

namespace Skep.Api.Swarm.Requests;

/// <summary>Reads requests and writes answers in Go's JSON.</summary>
internal static class SwarmRequests
{
    private const int PartBytes = 64 * 1024;

    /// <exception cref="ApiException">400: the body is malformed. 413: it is too large.</exception>
    public static Task<T> ReadAsync<T>(this ApiContext context)
        where T : class, new() => context.ReadJsonAsync(GoJson.TypeOf<T>(), ifEmpty: new T());

    public static Task WriteAsync<T>(this ApiContext context, T value, int statusCode = 200) =>
        context.WriteJsonAsync(value, GoJson.TypeOf<T>(), statusCode);

    /// <summary>Writes a list of any length, item by item.</summary>
    public static async Task WriteListAsync<T>(this ApiContext context, IEnumerable<T> items)
    {
        var body = await context.StartStreamAsync("application/json");
        await JsonSerializer.SerializeAsync(body, items, GoJson.TypeOf<IEnumerable<T>>(), context.Aborted);
        await body.WriteAsync("\n"u8.ToArray(), context.Aborted);
    }

    /// <summary>Writes a list of any length whose items are JSON already.</summary>
    public static async Task WriteListAsync(this ApiContext context, IEnumerable<byte[]> items)
    {
        var body = await context.StartStreamAsync("application/json");
        var part = new ArrayBufferWriter<byte>(PartBytes);
        part.Write("["u8);
        var isFirst = true;
        foreach (var item in items)
        {
            if (!isFirst)
                part.Write(","u8);
            isFirst = false;
            part.Write(item);
            if (part.WrittenCount < PartBytes)
                continue;
            await body.WriteAsync(part.WrittenMemory, context.Aborted);
            part.ResetWrittenCount();
        }
        part.Write("]\n"u8);
        await body.WriteAsync(part.WrittenMemory, context.Aborted);
    }

    public static FilterArgs Filters(this ApiContext context) => FilterArgs.Parse(context.Query("filters"));

    /// <summary>Reads the object's version from an update request.</summary>
    /// <exception cref="ApiException">400: there is no version, or it is not a number.</exception>
    public static ulong VersionOf(this ApiContext context, string what)
    {
        var text = context.Query("version") ?? "";
        if (ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var version))
            return version;
        // Stock's message has no details for secrets and configs.
        var more = what is "secret" or "config" ? "" : $" '{text}': strconv.ParseUint: parsing \"{text}\": invalid syntax";
        throw new ApiException(400, $"invalid {what} version{more}");
    }

    /// <summary>Reads a flag that must be one of Go's words for true and false. An absent flag is false.</summary>
    /// <exception cref="ApiException">400: the flag has another value.</exception>
    public static bool StrictFlag(this ApiContext context, string name) => context.Query(name) switch
    {
        null or "" or "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
        "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
        // Stock's message has no details for the rotation flags.
        { } other when name.StartsWith("rotate", StringComparison.Ordinal) => throw new ApiException(400, $"invalid value for {name}: {other}"),
        { } other => throw new ApiException(400, $"invalid value for {name}: {other}: strconv.ParseBool: parsing \"{other}\": invalid syntax"),
    };

    /// <summary>Reads a time in seconds since 1970, with up to nine fraction digits; null when it is absent or 0.</summary>
    /// <exception cref="ApiException">400: the text is not a time.</exception>
    public static DateTimeOffset? UnixTime(this ApiContext context, string name)
    {
        if (context.Query(name) is not { Length: > 0 } text || text == "0")
            return null;
        return decimal.TryParse(text, NumberStyles.AllowDecimalPoint | NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var seconds) && Math.Abs(seconds) < 1e11m
            ? DateTimeOffset.UnixEpoch.AddTicks((long)(seconds * TimeSpan.TicksPerSecond))
            : throw new ApiException(400, $"invalid value for '{name}': invalid timestamp \"{text}\"");
    }
}
