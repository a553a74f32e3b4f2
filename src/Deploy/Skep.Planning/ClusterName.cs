using System.Security.Cryptography;
using System.Text;

namespace Skep.Planning;

/// <summary>Names of services and networks. A cluster takes letters, digits, - and _ only, and fewer of them than docker compose.</summary>
public static class ClusterName
{
    private const int MostLetters = 63;

    public static string Of(string project, string key) => Of($"{project}_{key}");

    public static string Of(string name)
    {
        var plain = new string([.. name.Select(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-' ? letter : '-')]).Trim('-', '_');
        return plain.Length <= MostLetters ? plain : $"{plain[..(MostLetters - 9)].TrimEnd('-', '_')}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))[..8]}";
    }
}
