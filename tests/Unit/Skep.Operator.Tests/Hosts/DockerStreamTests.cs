using Skep.Client;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class DockerStreamTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("skep-stream-").FullName;

    [Fact]
    public void Docker_gets_the_manager_of_a_context_and_does_not_read_it_again()
    {
        File.WriteAllText($"{_folder}/ca.pem", "");
        var endpoint = new DockerEndpoint("tcp://m2:2376", _folder) { Context = "meta.json" };
        Assert.Equal(["-H", "tcp://m2:2376", "--tlsverify"], DockerStream.OptionsFor(endpoint));
        Assert.Equal(["-H", "ssh://m2"], DockerStream.OptionsFor(endpoint with { Address = "ssh://m2" }));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
