using System.Text;
using Skep.Client;
using Skep.View;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class RegistryCredentialsTests : IDisposable
{
    private string? _variable;
    private readonly DirectoryInfo _settings = Directory.CreateTempSubdirectory("skep-docker");

    [Theory]
    [InlineData("nginx:1", "docker.io")]
    [InlineData("library/nginx", "docker.io")]
    [InlineData("index.docker.io/team/app", "docker.io")]
    [InlineData("localhost/web", "localhost")]
    [InlineData("registry.example.com/team/web@sha256:00", "registry.example.com")]
    [InlineData("10.0.0.1:5000/web", "10.0.0.1:5000")]
    public void An_image_names_its_registry(string image, string registry) => Assert.Equal(registry, ImageName.RegistryOf(image));

    [Fact]
    public async Task What_docker_login_left_is_found()
    {
        await File.WriteAllTextAsync(Path.Combine(_settings.FullName, "config.json"), """
            {"auths": {"r.example.com": {"auth": "AUTH"}, "https://index.docker.io/v1/": {"auth": "", "identitytoken": "t"}, "empty.example.com": {}, "bad.example.com": {"auth": "!"}}}
            """.Replace("AUTH", Base64("ann:a:b"), StringComparison.Ordinal));
        Assert.Equal(new RegistryCredentials("r.example.com", "ann", "a:b"), await Find("r.example.com"));
        Assert.Equal(new RegistryCredentials("docker.io", "", "t", IsToken: true), await Find("docker.io"));
        Assert.Null(await Find("empty.example.com"));
        Assert.Null(await Find("other.example.com"));
        Assert.Contains("docker login bad.example.com", (await Assert.ThrowsAsync<CommandException>(() => Find("bad.example.com"))).Message);
    }

    [Theory]
    [InlineData("https://r.example.com/v1/", "r.example.com")]
    [InlineData("http://r.example.com:5000", "r.example.com:5000")]
    [InlineData("r.example.com/v2", "r.example.com")]
    [InlineData("index.docker.io", "docker.io")]
    public async Task Old_names_are_found(string key, string registry)
    {
        await File.WriteAllTextAsync(Path.Combine(_settings.FullName, "config.json"), $$$"""{"auths": {"other": {"auth": "{{{Base64("x:y")}}}"}, "{{{key}}}": {"auth": "{{{Base64("ann:a")}}}"} } }""");
        Assert.Equal(new RegistryCredentials(registry, "ann", "a"), await Find(registry));
        Assert.Null(await Find("example.com"));
        _variable = $$$"""{"auths": {"{{{key}}}": {"auth": "{{{Base64("ci:b")}}}"} } }""";
        Assert.Equal(new RegistryCredentials(registry, "ci", "b"), await Find(registry));
    }

    [Fact]
    public async Task A_username_and_a_password_count_unless_there_is_an_auth_field()
    {
        await File.WriteAllTextAsync(Path.Combine(_settings.FullName, "config.json"), $$$"""
            {"auths": {
                "plain": {"username": "ann", "password": "a"},
                "both": {"username": "ann", "password": "a", "auth": "{{{Base64("bob:b")}}}"}
            }}
            """);
        Assert.Equal(new RegistryCredentials("plain", "ann", "a"), await Find("plain"));
        Assert.Equal(new RegistryCredentials("both", "bob", "b"), await Find("both"));
    }

    [Fact]
    [System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
    public async Task A_helper_that_fails_is_not_taken_for_one_without_credentials()
    {
        var helper = Path.Combine(_settings.FullName, "docker-credential-skep-test");
        await File.WriteAllTextAsync(helper, """
            #!/bin/sh
            case $(cat) in
                https://index.docker.io/v1/) echo '{"Username":"ann","Secret":"a"}' ;;
                locked) echo 'the keyring is locked'; exit 1 ;;
                silent) exit 3 ;;
                *) echo 'credentials not found in native keychain'; exit 1 ;;
            esac
            """);
        File.SetUnixFileMode(helper, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await File.WriteAllTextAsync(Path.Combine(_settings.FullName, "config.json"), """{"credsStore": "skep-test"}""");
        var path = Environment.GetEnvironmentVariable("PATH");
        Environment.SetEnvironmentVariable("PATH", $"{path}:{_settings.FullName}");
        try
        {
            Assert.Null(await Find("other"));
            Assert.EndsWith("for locked: the keyring is locked", await FailureAsync("locked"));
            Assert.EndsWith("for silent: exit code 3", await FailureAsync("silent"));
            Assert.Equal(new RegistryCredentials("docker.io", "ann", "a"), await Find("index.docker.io"));
        }
        finally
        {
            Environment.SetEnvironmentVariable("PATH", path);
        }

        async Task<string> FailureAsync(string registry) =>
            (await Assert.ThrowsAsync<CredentialHelperException>(() => Find(registry))).Message;
    }

    [Fact]
    public void Tokens_say_when_they_end()
    {
        var end = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);
        Assert.Equal(end, new RegistryCredentials("r", "u", $"{Base64("{}")}.{Base64("""{"exp":1800000000}""").TrimEnd('=')}.x").Ends);
        Assert.Equal(end, new RegistryCredentials("r", "AWS", Base64("""{"payload":"x","expiration":1800000000}""")).Ends);
        Assert.Null(new RegistryCredentials("r", "u", "secret").Ends);
        Assert.Null(new RegistryCredentials("r", "u", "a.b.c").Ends);
    }

    public void Dispose() => _settings.Delete(recursive: true);

    private Task<RegistryCredentials?> Find(string registry) => RegistryCredentials.FindAsync(registry, _settings.FullName, _variable, CancellationToken.None);

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
