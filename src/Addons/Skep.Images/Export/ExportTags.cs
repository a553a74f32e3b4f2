using System.Globalization;
using System.Security.Cryptography;

namespace Skep.Images.Export;

/// <summary>The temporary tags of an export. Each begins with its time, so that those of a killed command can be found.</summary>
public static class ExportTags
{
    public const string Repository = "skep-export";

    private static readonly TimeSpan MaxAge = TimeSpan.FromHours(3);

    public static string Next() =>
        $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}-{RandomNumberGenerator.GetHexString(16, lowercase: true)}";

    public static async Task RemoveAsync(DockerApi engine, string name)
    {
        try
        {
            await engine.Images.EnsureDeletedAsync(name, CancellationToken.None, keepsParents: true);
        }
        catch (CommandException)
        {
            // A later export tries again.
        }
    }

    public static async Task RemoveOldAsync(DockerApi engine, CancellationToken cancellation)
    {
        var limit = (DateTimeOffset.UtcNow - MaxAge).ToUnixTimeSeconds();
        bool IsOld(string name) => name.Split('/')[^1].Split(':') is [Repository, var tag] && tag.Split('-') is [var time, { Length: 16 }]
            && long.TryParse(time, CultureInfo.InvariantCulture, out var seconds) && seconds < limit;
        Filter[] exports = [Filter.Reference(Repository), Filter.Reference($"127.0.0.1:*/{Repository}")];
        var images = await engine.Images.ListAsync(cancellation, exports);
        foreach (var name in images.SelectMany(image => image.RepoTags ?? []).Where(IsOld))
            await RemoveAsync(engine, name);
    }
}
