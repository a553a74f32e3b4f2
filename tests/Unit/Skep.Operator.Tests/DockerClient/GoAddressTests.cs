using Skep.Docker;
using Xunit;

namespace Skep.UnitTests.DockerClient;

public sealed class GoAddressTests
{
    [Theory]
    [InlineData(true, "0.0.0.0 10.0.0.2 255.255.255.255")]
    [InlineData(true, ":: ::1 fd00:: FD00::aB 1:2:3:4:5:6:7:8 1:2:3:4:5:6:7:: ::2:3:4:5:6:7:8 0001::")]
    [InlineData(true, "::ffff:10.0.0.2 ::10.0.0.2 1:2:3:4:5:6:10.0.0.2 fe80::1%eth0 fe80::1%a%b")]
    [InlineData(false, "pihole 10.0.0.2:5353 10.1 1 010.0.0.1 0x0a.0.0.1 10.0.0.256 10.0.0. 1.2.3.4.5 +1.0.0.1 10.0.0.2/32")]
    [InlineData(false, "10.0.0.2%eth0 fe80::1% %eth0 10.0.0.2\n \t10.0.0.2 10.0.0.2\0 10.0.0.\u0662")]
    [InlineData(false, "[::1] [::1]:53 : ::: :1:: 1::2: 1::2::3 00001:: g:: 1:2:3:4:5:6:7 1:2:3:4:5:6:7:8:9 ::1:2:3:4:5:6:7:8")]
    [InlineData(false, "10.0.0.2:: ::010.0.0.2 ::10.0.0.2:1 1:2:3:4:5:10.0.0.2 1:2:3:4:5:6::10.0.0.2")]
    public void Addresses(bool isValid, string texts) =>
        Assert.All(texts.Split(' '), text => Assert.Equal(isValid, GoAddress.IsAddress(text)));

    [Theory]
    [InlineData(true, "10.0.1.0/24 10.0.1.5/24 0.0.0.0/0 10.0.0.1/32 fd00::/64 ::1/128")]
    [InlineData(false, "10.0.1.0 10.0.1.0/ 10.1/16 010.0.0.0/8 10.0.1.0/33 10.0.1.0/024 10.0.1.0/+24 ::/129 fe80::%eth0/64 ::/1/1")]
    public void Prefixes(bool isValid, string texts) =>
        Assert.All(texts.Split(' '), text => Assert.Equal(isValid, GoAddress.IsPrefix(text)));

    [Fact]
    public void Empty_text_is_neither() => Assert.False(GoAddress.IsAddress("") || GoAddress.IsPrefix(""));
}
