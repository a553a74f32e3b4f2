using Skep.Client;
using Skep.Machines;
using Xunit;

namespace Skep.UnitTests.Machines;

public class MachineTemplateTests
{
    private const string Belts = """
        digitalocean:
          access-token: abc
          region: sgp1
          ssh_key_fingerprint: 3b:16:e4
          ssh-port: "2222"
        """;

    [Fact]
    public void Belts_files_are_read_as_they_are()
    {
        var settings = Open(Belts);
        Assert.Equal(("abc", "sgp1", "3b:16:e4", 2222), (settings["access-token"], settings["region"], settings["ssh_key_fingerprint"], settings.Port("ssh_port")));
    }

    [Fact]
    public void What_nobody_has_set_has_a_default()
    {
        var settings = Open(Belts);
        Assert.Equal(("debian-13-x64", "s-1vcpu-2gb", "root"), (settings["image"], settings["size"], settings["ssh_user"]));
    }

    [Fact]
    public void The_environment_wins()
    {
        var settings = Open(Belts, ("DIGITALOCEAN_ACCESS_TOKEN", "other"), ("DIGITALOCEAN_SSH_PORT", "22"), ("DIGITALOCEAN_REGION", ""));
        Assert.Equal(("other", 22, "sgp1"), (settings["access-token"], settings.Port("ssh_port"), settings["region"]));
    }

    [Fact]
    public void A_setting_that_is_missing_is_named_with_its_variable()
    {
        var error = Assert.Throws<CommandException>(() => MachineDrivers.Open("digitalocean", MachineTemplate.Empty, _ => null));
        Assert.Contains("DIGITALOCEAN_ACCESS_TOKEN", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_key_is_answered_with_the_known_ones()
    {
        var error = Assert.Throws<CommandException>(() => Open("digitalocean: {acess-token: abc}"));
        Assert.Contains("'acess-token'", error.Message, StringComparison.Ordinal);
        Assert.Contains("access-token, region, image, size", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_driver_is_answered_with_the_known_ones() =>
        Assert.Contains("digitalocean, command, ssh, local", Assert.Throws<CommandException>(() => MachineDrivers.Open("azure", MachineTemplate.Empty)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("digitalocean: abc", "config.yaml:1: digitalocean needs keys and values")]
    [InlineData("digitalocean:\n  region: [a, b]", "config.yaml:2: region needs one value")]
    [InlineData("digitalocean: {a: [", "config.yaml:")]
    [InlineData("digitalocean:\n  ssh_port: 1\n  ssh-port: 2", "config.yaml: duplicate key")]
    public void A_file_that_is_wrong_is_refused_with_its_line(string text, string message) =>
        Assert.StartsWith(message, Assert.Throws<CommandException>(() => MachineTemplate.Parse(text, "config.yaml")).Message, StringComparison.Ordinal);

    [Fact]
    public void What_is_written_can_be_read()
    {
        const string Odd = "jq '[.[] | {\"id\": .id}]' \\\n\t# é: ${X}";
        var template = MachineTemplate.Empty.With("list", "old").With("power-on", "on").With("list", Odd);
        var read = MachineTemplate.Parse(template.Write("command"), "config.yaml")["command"];
        Assert.Equal(template.Settings.OrderBy(pair => pair.Key), read.Settings.OrderBy(pair => pair.Key));
        Assert.Equal(Odd, read.Settings["list"]);
        Assert.Empty(MachineTemplate.Parse(MachineTemplate.Empty.Write("command"), "config.yaml")["command"].Settings);
    }

    [Fact]
    public void The_recipes_in_the_docs_are_templates()
    {
        var recipes = Blocks("docs/guides/machines.md").Where(block => block.StartsWith("command:", StringComparison.Ordinal)).ToList();
        Assert.Equal(3, recipes.Count);
        foreach (var settings in recipes.Select(recipe => Open(recipe)))
            Assert.All(["create", "list", "delete", "power-on", "power-off", "resize"], key => Assert.Contains("$SKEP_", settings[key].Replace("${", "$", StringComparison.Ordinal), StringComparison.Ordinal));
    }

    /// <summary>What stands indented on a page.</summary>
    private static IEnumerable<string> Blocks(string page) =>
        string.Join('\n', File.ReadLines(Path.Combine(SourceTree.Root, page)).Select(line => line.StartsWith("    ", StringComparison.Ordinal) ? line[4..] : "\0")).Split('\0').Select(block => block.Trim('\n'));

    private static DriverSettings Open(string text, params (string Name, string Value)[] environment)
    {
        var (driver, template) = MachineTemplate.Parse(text, "config.yaml").Single();
        return new DriverSettings(driver, MachineDrivers.SettingsOf(driver), template, name => environment.FirstOrDefault(variable => variable.Name == name).Value);
    }
}
