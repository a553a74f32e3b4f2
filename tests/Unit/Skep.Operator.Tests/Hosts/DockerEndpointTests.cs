using System.Security.Cryptography;
using System.Text;
using Skep.Client;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class DockerEndpointTests : IDisposable
{
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("skep-home");
    private readonly Dictionary<string, string> _environment = [];

    [Fact]
    public void A_flag_counts_more_than_the_environment_and_that_more_than_the_chosen_context()
    {
        Context("prod", "ssh://root@m1");
        Write("config.json", """{"currentContext":"prod"}""");
        Assert.Equal("ssh://root@m1", Find().Address);
        _environment["DOCKER_HOST"] = "tcp://10.0.0.1:2375";
        Assert.Equal("tcp://10.0.0.1:2375", Find().Address);
        Assert.Equal("unix:///x", Find("unix:///x").Address);
    }

    [Fact]
    public void A_context_brings_its_tls_files()
    {
        Context("prod", "tcp://10.0.0.1:2376");
        var tls = Directory.CreateDirectory(Path.Combine(_home.FullName, ".docker/contexts/tls", Hash("prod"), "docker")).FullName;
        _environment["DOCKER_CONTEXT"] = "prod";
        Assert.Equal(("tcp://10.0.0.1:2376", tls), (Find().Address, Find().TlsFolder));
    }

    [Theory]
    [InlineData("tcp://10.0.0.1", "tcp://10.0.0.1:2375")]
    [InlineData("m1:2376", "tcp://m1:2376")]
    [InlineData("m1", "tcp://m1:2375")]
    [InlineData("tcp://[fd00::1]", "tcp://[fd00::1]:2375")]
    [InlineData("tcp://[fd00::1]:80/x", "tcp://[fd00::1]:80/x")]
    [InlineData("ssh://root@m1", "ssh://root@m1")]
    [InlineData("/run/skep.sock", "/run/skep.sock")]
    public void An_address_may_be_as_short_as_dockers(string host, string address) => Assert.Equal(address, Find(host).Address);

    [Fact]
    public void Tls_is_asked_for_as_docker_does()
    {
        _environment["DOCKER_CERT_PATH"] = "/certs";
        Assert.Null(Find("m1").TlsFolder);
        _environment["DOCKER_TLS"] = "1";
        Assert.Equal(("/certs", true), (Find("m1").TlsFolder, Find("m1").TrustsAnybody));
        _environment["DOCKER_TLS_VERIFY"] = "1";
        Assert.Equal(("/certs", false), (Find("m1").TlsFolder, Find("m1").TrustsAnybody));
        Context("prod", "tcp://10.0.0.1:2376", skipsVerify: true);
        _environment["DOCKER_CONTEXT"] = "prod";
        Assert.True(Find() is { TlsFolder: not null, TrustsAnybody: true });
    }

    [Fact]
    public void A_context_leads_to_the_manager_that_was_found_and_keeps_the_others()
    {
        Context("prod", "ssh://root@m1");
        _environment["DOCKER_CONTEXT"] = "prod";
        Assert.Equal(["ssh://root@m1"], Find().Managers());
        Find().Lead(["ssh://root@m2", "ssh://root@m1"]);
        Assert.Equal("ssh://root@m2", Find().Address);
        Assert.Equal(["ssh://root@m2", "ssh://root@m1"], Find().Managers());
    }

    [Fact]
    public void A_context_forgets_a_manager_unless_it_is_the_last_one()
    {
        Context("prod", "ssh://root@m1");
        _environment["DOCKER_CONTEXT"] = "prod";
        Find().Lead(["ssh://root@m1", "ssh://root@m2"]);
        Find().Forget(["ssh://root@m1", "tcp://m1:2376"]);
        Assert.Equal(["ssh://root@m2"], Find().Managers());
        Find().Forget(["ssh://root@m2"]);
        Assert.Equal(["ssh://root@m2"], Find().Managers());
    }

    [Fact]
    public void A_context_that_does_not_exist_is_named()
    {
        _environment["DOCKER_CONTEXT"] = "gone";
        Assert.Contains("'gone'", Assert.Throws<CommandException>(() => Find()).Message);
    }

    [Fact]
    public void The_variable_adds_managers_after_that_of_docker_host()
    {
        _environment["DOCKER_HOST"] = "m2:2376";
        _environment["SKEP_MANAGERS"] = "tcp://m1:2376, m2:2376 ssh://root@m3\n[fd00::4],unix:///run/skep.sock,m1:2376,";
        Assert.Equal(
            ["tcp://m2:2376", "tcp://m1:2376", "ssh://root@m3", "tcp://[fd00::4]:2375", "unix:///run/skep.sock"], Find().Managers());
        Find().Lead(["tcp://m1:2376"]);
        Assert.Equal("tcp://m2:2376", Find().Address);
    }

    [Fact]
    public void The_variable_alone_stands_in_for_docker_host_with_its_tls_settings()
    {
        Context("prod", "ssh://root@p1");
        Write("config.json", """{"currentContext":"prod"}""");
        (_environment["SKEP_MANAGERS"], _environment["DOCKER_TLS_VERIFY"], _environment["DOCKER_CERT_PATH"]) = ("m1,m2", "1", "/certs");
        Assert.Equal(["tcp://m1:2375", "tcp://m2:2375"], Find().Managers());
        Assert.True(Find() is { TlsFolder: "/certs", TrustsAnybody: false, Context: null, HasManagerList: true });
    }

    [Fact]
    public void The_variable_never_applies_to_a_flag_or_a_named_context()
    {
        Context("prod", "ssh://root@p1");
        _environment["SKEP_MANAGERS"] = "m1,m2,http://invalid";
        Assert.Equal(["tcp://other:2375"], Find("other").Managers());
        _environment["DOCKER_CONTEXT"] = "prod";
        Assert.Equal(["ssh://root@p1"], Find().Managers());
    }

    [Fact]
    public void The_variable_is_ignored_if_docker_host_may_be_another_cluster()
    {
        (_environment["DOCKER_HOST"], _environment["SKEP_MANAGERS"]) = ("ssh://root@staging", "m1,m2");
        Assert.Equal(["ssh://root@staging"], Find().Managers());
        Assert.True(Find() is { IgnoresManagerList: true, HasManagerList: false });
    }

    [Theory]
    [InlineData("m1,https://m2", "'https://m2' in SKEP_MANAGERS")]
    [InlineData("tcp://m1:2376;tcp://m2:2376", "invalid address")]
    [InlineData("tcp://m1:port", "'tcp://m1:port'")]
    [InlineData("ssh://", "'ssh://'")]
    [InlineData("unix://", "'unix://'")]
    [InlineData("/run/skep.sock", "'/run/skep.sock'")]
    [InlineData(" , ", "names no manager")]
    public void A_wrong_address_in_the_variable_is_named_before_it_is_needed(string managers, string message)
    {
        (_environment["DOCKER_HOST"], _environment["SKEP_MANAGERS"]) = ("m1", managers);
        Assert.Contains(message, Assert.Throws<CommandException>(() => Find()).Message);
    }

    public void Dispose() => _home.Delete(recursive: true);

    private DockerEndpoint Find(string? host = null) => DockerEndpoint.Find(host, name => _environment.GetValueOrDefault(name), _home.FullName);

    private void Context(string name, string host, bool skipsVerify = false) =>
        Write($"contexts/meta/{Hash(name)}/meta.json", $$$"""{"Name":"{{{name}}}","Metadata":{},"Endpoints":{"docker":{"Host":"{{{host}}}","SkipTLSVerify":{{{(skipsVerify ? "true" : "false")}}}} } }""");

    private void Write(string file, string text)
    {
        var path = Path.Combine(_home.FullName, ".docker", file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private static string Hash(string name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
}
