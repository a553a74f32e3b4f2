using System.Globalization;

namespace Skep.Simulation.Deployments.Cluster;

/// <summary>The images. A repository's name says how its containers behave, and its tags can move.</summary>
internal sealed class Registry
{
    public const string Server = "server";
    public const string Job = "job";
    public const string CrashesAtOnce = "crashes-at-once";
    public const string CrashesLater = "crashes-later";
    public const string FailingJob = "failing-job";

    /// <summary>A server that every node has, and the registry does not.</summary>
    public const string Local = "local";

    /// <summary>Neither the registry nor a node has it.</summary>
    public const string Missing = "missing";

    private readonly Dictionary<string, string> _digests = [];
    private int _pushes;

    /// <summary>Whether the manager's engine reaches it. Nodes always do.</summary>
    public bool IsReachable { get; set; } = true;

    public static string RepositoryOf(string image) => image.Split('@')[0].Split('/')[^1].Split(':')[0];

    public static bool CanRun(string image) => IsPublished(image) || RepositoryOf(image) == Local;

    /// <summary>The hosts stand for engines before 29.7, and for both image stores since. No engine pulls an image by its ID.</summary>
    public static string PullErrorOn(string host, string image) =>
        (image.StartsWith("sha256:", StringComparison.Ordinal) ? 0 : host[^1] % 3) switch
        {
            0 => $"No such image: {image}",
            1 => $"failed to resolve reference \"{image}\": {image}: not found",
            _ => "manifest unknown",
        };

    public static bool IsBroken(string image) => RepositoryOf(image) is not (Server or Job or Local);

    /// <returns>Null if the registry does not have the image.</returns>
    public string? DigestOf(string tag)
    {
        if (!IsPublished(tag))
            return null;
        tag = tag.Split('/')[^1];
        if (!_digests.ContainsKey(tag))
            Push(tag);
        return _digests[tag];
    }

    public void Push(string tag) =>
        _digests[tag] = "sha256:" + (++_pushes).ToString(CultureInfo.InvariantCulture).PadRight(64, 'f');

    private static bool IsPublished(string image) =>
        RepositoryOf(image) is Server or Job or CrashesAtOnce or CrashesLater or FailingJob;
}
