using Skep.Client;
using Skep.Hosts;
using Skep.Machines;
using Skep.Operations.Provisioning;
using Xunit;

namespace Skep.UnitTests.Machines;

public sealed class ClusterHomeTests : IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _folder = Directory.CreateTempSubdirectory("skep-home").FullName;

    private ClusterHome Home => new(_folder);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Belts_folder_is_used_as_it_is()
    {
        Write(".belt/active", "cluster: swarm2k\n");
        Write(".belt/swarm2k/active", "host: mg0\n");
        Write(".belt/swarm2k/config.yaml", "digitalocean:\n  access-token: abc\n  region: sgp1\n  ssh_key_fingerprint: \"800000\"\n");
        Write(".belt/other/config.yaml", "digitalocean: {}\n");
        Assert.Equal(["other", "swarm2k"], Home.Names);
        Assert.Equal(("swarm2k", "mg0"), (Home.Chosen, Home.ActiveNode("swarm2k")));
        var (driver, template) = Home.TemplateOf("swarm2k");
        Assert.Equal(("digitalocean", "sgp1", "abc"), (driver, template.Settings["region"], template.Settings["access_token"]));

        Home.Use("other");
        Home.UseNode("other", "node7");
        Assert.Equal("cluster: other\n", File.ReadAllText(Path.Combine(_folder, ".belt/active")));
        Assert.Equal("host: node7\n", File.ReadAllText(Path.Combine(_folder, ".belt/other/active")));
        Assert.False(Directory.Exists(Path.Combine(_folder, ".skep")));
    }

    [Fact]
    public void Without_a_choice_the_clusters_are_named()
    {
        Assert.Contains("skep machine template create", Assert.Throws<NoMachineException>(() => Home.Chosen).Message, StringComparison.Ordinal);
        Home.Save("a1", "local", MachineTemplate.Empty);
        Home.Save("b1", "local", MachineTemplate.Empty);
        Assert.EndsWith("a1, b1", Assert.Throws<NoMachineException>(() => Home.Chosen).Message, StringComparison.Ordinal);
        Assert.EndsWith("a1, b1", Assert.Throws<CommandException>(() => Home.Use("c1")).Message, StringComparison.Ordinal);
        Home.Use("b1");
        File.Delete(Home.ConfigOf("b1"));
        Assert.Null(Home.Active);
    }

    [Fact]
    public void Only_the_owner_reads_a_template_even_if_others_could_before()
    {
        Home.Save("a1", "digitalocean", MachineTemplate.Empty);
        File.SetUnixFileMode(Home.ConfigOf("a1"), OwnerOnly | UnixFileMode.OtherRead);
        Home.Save("a1", "digitalocean", MachineTemplate.Empty.With("access-token", "abc"));
        Assert.Equal(OwnerOnly, File.GetUnixFileMode(Home.ConfigOf("a1")));
    }

    [Fact]
    public void The_file_in_the_folder_comes_before_that_of_the_chosen_cluster()
    {
        Assert.Equal(Path.Combine(_folder, "cluster.yaml"), Home.DefaultFile);
        Home.Save("a1", "local", MachineTemplate.Empty);
        Home.Use("a1");
        Assert.Equal(Path.Combine(_folder, ".skep/a1/cluster.yaml"), Home.DefaultFile);
        Write("cluster.yaml", "name: c1");
        Assert.Equal(Path.Combine(_folder, "cluster.yaml"), Home.DefaultFile);
    }

    [Fact]
    public void Groups_of_machines_take_from_the_template_what_they_do_not_say()
    {
        Home.Save("a1", "digitalocean", MachineTemplate.Empty.With("region", "sgp1").With("size", "small"));
        MachineGroup[] groups = [Group("digitalocean", MachineTemplate.Empty.With("size", "large")), Group("local", MachineTemplate.Empty)];
        var complete = ClusterHome.Complete(groups, Home.FileOf("a1"));
        Assert.Equal(("sgp1", "large"), (complete[0].Settings.Settings["region"], complete[0].Settings.Settings["size"]));
        Assert.Empty(complete[1].Settings.Settings);
        Assert.Same(groups, ClusterHome.Complete(groups, Path.Combine(_folder, "cluster.yaml")));
    }

    private static MachineGroup Group(string driver, MachineTemplate settings) => new(HostRole.Worker, "node", driver, 3, settings);

    private void Write(string file, string text)
    {
        var path = Path.Combine(_folder, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
