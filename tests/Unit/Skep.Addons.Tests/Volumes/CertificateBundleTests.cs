using Skep.Volumes.Storage;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class CertificateBundleTests
{
    [Fact]
    public void Merging_keeps_each_certificate_once_and_changes_nothing_the_second_time()
    {
        var merged = CertificateBundle.Merge(Pem("CERTIFICATE", "cHJpdmF0ZQ=="), Pem("CERTIFICATE", "cHVibGlj"));
        Assert.Equal(Pem("CERTIFICATE", "cHJpdmF0ZQ==") + Pem("CERTIFICATE", "cHVibGlj"), merged);
        Assert.Equal(merged, CertificateBundle.Merge(merged, "\uFEFF# saved on Windows\r\n" + merged!.ReplaceLineEndings("\r\n")));
    }

    [Fact]
    public void A_private_key_in_the_file_is_left_out()
    {
        Assert.Equal(Pem("CERTIFICATE", "Y2E="), CertificateBundle.Merge(Pem("PRIVATE KEY", "a2V5") + Pem("CERTIFICATE", "Y2E=")));
        Assert.Null(CertificateBundle.Merge(null, Pem("PRIVATE KEY", "a2V5")));
    }

    private static string Pem(string kind, string content) => $"-----BEGIN {kind}-----\n{content}\n-----END {kind}-----\n";
}
