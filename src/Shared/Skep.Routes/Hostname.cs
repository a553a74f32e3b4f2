using System.Text;

namespace Skep.Routes;

/// <summary>Internationalized hostnames.</summary>
public static class Hostname
{
    /// <summary>The form that DNS, certificates and requests have: xn--mller-kva.de for müller.de.</summary>
    /// <exception cref="FormatException">It is no hostname.</exception>
    public static string ToAscii(string host)
    {
        ArgumentNullException.ThrowIfNull(host);
        if (Ascii.IsValid(host))
            return host;
        try
        {
            return new IdnMapping().GetAscii(host.ToLowerInvariant());
        }
        catch (ArgumentException e)
        {
            throw new FormatException($"invalid hostname '{host}'", e);
        }
    }
}
