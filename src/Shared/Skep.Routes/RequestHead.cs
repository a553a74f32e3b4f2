using System.Net;

namespace Skep.Routes;

/// <summary>What is known of a request when its service is chosen.</summary>
/// <param name="Host">Without a port.</param>
public readonly record struct RequestHead(string Host, string Path, string Method)
{
    /// <summary>As in a certificate: a.example. is a.example.</summary>
    public string Host { get; init; } = Host.TrimEnd('.');

    /// <summary>As applications read it: who asks for //admin or /x/..%2Fadmin gets the rules of /admin.</summary>
    public string Path { get; init; } = Plain(Path);

    public bool IsHttps { get; init; }

    /// <summary>Needed only where <see cref="RouteTable.AsksDetails"/>.</summary>
    public IRequestDetails? Details { get; init; }

    internal static string Plain(string path)
    {
        if (!path.Contains("//", StringComparison.Ordinal) && !path.Contains('%', StringComparison.Ordinal))
            return path;
        var parts = new List<string>();
        var all = path.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase).Split('/');
        foreach (var part in all)
        {
            if (part == "..")
                parts.RemoveRange(Math.Max(0, parts.Count - 1), Math.Min(1, parts.Count));
            else if (part is not ("" or "."))
                parts.Add(part);
        }
        return parts.Count > 0 && all[^1] is "" or "." or ".." ? $"/{string.Join('/', parts)}/" : $"/{string.Join('/', parts)}";
    }
}

/// <summary>What few rules ask for.</summary>
public interface IRequestDetails
{
    IPAddress? Client { get; }

    /// <returns>Empty if there is none.</returns>
    IReadOnlyList<string?> Header(string name);

    /// <returns>Empty if there is none.</returns>
    IReadOnlyList<string?> Query(string name);
}
