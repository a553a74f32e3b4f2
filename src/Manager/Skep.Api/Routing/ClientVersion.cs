namespace Skep.Api.Routing;

/// <summary>Refuses clients whose version of the API is not served, with the same messages as stock engines.</summary>
internal static class ClientVersion
{
    /// <exception cref="ApiException">400: it is too old or too new.</exception>
    public static void Check(ApiVersion client)
    {
        var (oldest, newest) = ApiVersionRange.OfSwarm;
        if (client < oldest)
            throw new ApiException(400, $"client version {client} is too old. Minimum supported API version is {oldest}, please upgrade your client to a newer version");
        if (client > newest)
            throw new ApiException(400, $"client version {client} is too new. Maximum supported API version is {newest}");
    }
}
