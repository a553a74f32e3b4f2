using System.Buffers;
using System.Text;

namespace Skep.Routes;

/// <summary>The path and query of a request, with the client's own percent-encoding.</summary>
/// <param name="Query">Empty, or with its question mark.</param>
public readonly record struct RequestTarget(string Path, string Query)
{
    private static readonly SearchValues<char> s_reserved = SearchValues.Create(":/?#[]@!$&'()*+,;=%");

    /// <summary>Resolves dot segments, and encodes the bytes that no request line may have.</summary>
    /// <param name="text">As in the request line, with one character for each byte.</param>
    /// <returns>Null if it has no path, or a fragment.</returns>
    public static RequestTarget? Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text.AsSpan().ContainsAnyExceptInRange('!', '~'))
            text = string.Concat(text.Select(letter => letter is > ' ' and <= '~' ? $"{letter}" : $"%{(byte)letter:X2}"));
        var (path, query) = text.IndexOf('?', StringComparison.Ordinal) is >= 0 and var mark ? (text[..mark], text[mark..]) : (text, "");
        if (!path.StartsWith('/'))
        {
            if (path.Split('/', 4) is not [[.., ':'], "", _, .. var rest])
                return null;
            path = $"/{string.Concat(rest)}";
        }
        if (path.Contains('#', StringComparison.Ordinal))
            return null;
        return new(HasDotSegments(path) ? Clean(path) : path, query);
    }

    public static bool HasDotSegments(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        return (path.Contains("/.", StringComparison.Ordinal) || path.Contains("/%2e", StringComparison.OrdinalIgnoreCase))
            && path.Split('/').Any(segment => Normalize(segment) is "." or "..");
    }

    public override string ToString() => (Path.Length > 0 ? Path : "/") + Query;

    /// <summary>Decodes letters, digits and "-._~", and writes the other escapes in upper case (RFC 3986, section 6.2.2).</summary>
    internal static string Normalize(string path) => Decode(path, letter => char.IsAsciiLetterOrDigit(letter) || "-._~".Contains(letter));

    internal static string Decode(string path) => Decode(path, _ => true);

    /// <summary>The path that Traefik matches: reserved characters stay encoded, so %2F is no separator.</summary>
    internal static string ForRouting(string path) => MergeSlashes(Decode(path, letter => !s_reserved.Contains(letter)));

    internal static string MergeSlashes(string path) => path.Contains("//", StringComparison.Ordinal) ? Clean(path) : path;

    /// <summary>Removes empty segments and dot segments.</summary>
    internal static string Clean(string path)
    {
        var kept = new List<string>();
        foreach (var segment in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            var normalized = Normalize(segment);
            if (normalized is not ("." or ".."))
                kept.Add(segment);
            else if (normalized == ".." && kept.Count > 0)
                kept.RemoveAt(kept.Count - 1);
        }
        return $"/{string.Join('/', kept)}{(kept.Count > 0 && path.EndsWith('/') ? "/" : "")}";
    }

    /// <summary>Encodes what a path from a label cannot have as it is.</summary>
    internal static string Encode(string path) => string.Concat(Encoding.UTF8.GetBytes(path)
        .Select(letter => letter is > 0x20 and < 0x7f and not ((byte)'?' or (byte)'#') ? $"{(char)letter}" : $"%{letter:X2}"));

    /// <summary>The rest of an encoded path after a prefix of its decoded form.</summary>
    internal static string After(string path, string decodedPrefix)
    {
        var at = 0;
        for (var bytes = Encoding.UTF8.GetByteCount(decodedPrefix); bytes > 0 && at < path.Length; bytes--)
            at += Uri.IsHexEncoding(path, at) ? 3 : 1;
        return path[at..];
    }

    private static string Decode(string path, Func<char, bool> isDecoded)
    {
        if (!path.Contains('%', StringComparison.Ordinal))
            return path;
        var (bytes, length) = (Encoding.UTF8.GetBytes(path), 0);
        for (var at = 0; at < bytes.Length; at++)
        {
            if (bytes[at] != '%' || at + 2 >= bytes.Length
                || !byte.TryParse(bytes.AsSpan(at + 1, 2), NumberStyles.AllowHexSpecifier, null, out var letter))
            {
                bytes[length++] = bytes[at];
                continue;
            }
            if (isDecoded((char)letter))
                bytes[length++] = letter;
            else
                length += Encoding.ASCII.GetBytes($"%{letter:X2}", bytes.AsSpan(length));
            at += 2;
        }
        return Encoding.UTF8.GetString(bytes, 0, length);
    }
}
