using System.Globalization;

namespace Skep.Docker;

/// <summary>A version of the Docker Engine API, such as 1.41. It is compared number by number, not as text.</summary>
public readonly record struct ApiVersion(int Major, int Minor) : IComparable<ApiVersion>
{
    public int CompareTo(ApiVersion other) => (Major, Minor).CompareTo((other.Major, other.Minor));

    public static bool operator <(ApiVersion a, ApiVersion b) => a.CompareTo(b) < 0;
    public static bool operator >(ApiVersion a, ApiVersion b) => a.CompareTo(b) > 0;
    public static bool operator <=(ApiVersion a, ApiVersion b) => a.CompareTo(b) <= 0;
    public static bool operator >=(ApiVersion a, ApiVersion b) => a.CompareTo(b) >= 0;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Major}.{Minor}");

    /// <summary>Reads a version such as "1.41": two numbers of at most four digits each, with one dot.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out ApiVersion version)
    {
        version = default;
        var dot = text.IndexOf('.');
        if (dot is < 1 or > 4 || text.Length - dot - 1 is < 1 or > 4) return false;
        if (!int.TryParse(text[..dot], NumberStyles.None, CultureInfo.InvariantCulture, out var major)) return false;
        if (!int.TryParse(text[(dot + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var minor)) return false;
        version = new ApiVersion(major, minor);
        return true;
    }
}

/// <summary>The API versions that somebody supports.</summary>
public readonly record struct ApiVersionRange(ApiVersion Min, ApiVersion Max)
{
    /// <summary>The versions whose fields Skep knows. skepd serves the swarm's part in all of them, whatever its engine supports.</summary>
    public static readonly ApiVersionRange OfSwarm = new(new ApiVersion(1, 24), new ApiVersion(1, 55));

    /// <summary>The supported version that is nearest to the wanted one.</summary>
    public ApiVersion Nearest(ApiVersion wanted) => wanted < Min ? Min : wanted > Max ? Max : wanted;
}
