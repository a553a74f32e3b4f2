using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>The unmodified docker stack deploy.</summary>
public sealed class StackTests(SecondCluster second) : SecondClusterTest(second), IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-stack-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_config_and_a_secret_that_changed_are_rolled_out()
    {
        OnlySkepd("stock refuses it: only updates to Labels are allowed");
        Write("stack.yml", """
            version: "3.8"
            services:
              web:
                image: box:1
                command: sh -c 'cat /site /run/secrets/key; exec sleep 1d'
                stop_signal: SIGKILL
                configs: [{ source: site, target: /site }]
                secrets: [key]
            configs: { site: { file: ./site } }
            secrets: { key: { file: ./key } }
            """);
        // Other tests share this cluster.
        var configsBefore = (await Cluster.Docker("config ls -q")).Lines;
        try
        {
            foreach (var (site, key) in new[] { ("one", "secret one"), ("two", "secret two") })
            {
                Write("site", site + "\n");
                Write("key", key + "\n");
                await Cluster.Docker($"stack deploy --resolve-image never -c {_folder.FullName}/stack.yml shop");
                await Eventually.SeeAsync($"'{site}' in the container", 40, async () => (await Cluster.Docker("service logs --raw shop_web")).Lines, lines => lines.Contains(site) && lines.Contains(key));
            }
        }
        finally
        {
            await Cluster.Docker("stack rm shop");
        }
        Assert.Empty((await Cluster.Docker("config ls -q")).Lines.Except(configsBefore));
    }

    private void Write(string file, string text) => File.WriteAllText(Path.Combine(_folder.FullName, file), text);
}
