using System.Globalization;

namespace Skep.Api.Swarm.Requests;

/// <summary>Reads times in the forms of Docker's filters: a duration before now ("24h"), a date with or without time and zone, or seconds since 1970.</summary>
internal static class Moments
{
    private static readonly string[] Dates = ["yyyy-MM-ddK", "yyyy-MM-ddTHHK", "yyyy-MM-ddTHH:mmK", "yyyy-MM-ddTHH:mm:ss.FFFFFFFK"];

    /// <exception cref="ApiException">400: the text is not a time.</exception>
    public static DateTimeOffset Parse(string text, DateTimeOffset now)
    {
        if (GoDuration.TryParse(text, out var nanoseconds))
            return now.AddTicks(-nanoseconds / 100);
        if (DateTimeOffset.TryParseExact(text, Dates, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out var date))
            return date;
        return decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds) && seconds < 1e11m
            ? DateTimeOffset.UnixEpoch.AddTicks((long)(seconds * TimeSpan.TicksPerSecond))
            : throw new ApiException(400,
                $"invalid timestamp \"{text}\": use a duration such as 24h, a date, or Unix time");
    }
}
