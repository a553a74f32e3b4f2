using Skep.Compose;
using Xunit;

namespace Skep.UnitTests.Compose;

/// <summary>A server with published ports that binds to its hostname gets no requests from outside.</summary>
public sealed class ListeningTests
{
    private const string Ports = """ "ports": [{ "target": 3000, "published": "3000" }], """;

    [Theory]
    [InlineData("node server.js", false, Ports, "add HOSTNAME: 0.0.0.0")]
    [InlineData("node server.js", false, Ports, null, false)]
    [InlineData("node .next/standalone/server.js", false, Ports, "add HOSTNAME: 0.0.0.0", false)]
    [InlineData("node server.js", false, Ports + """ "environment": { "NEXTAUTH_URL": "x" }, """, "add HOSTNAME: 0.0.0.0", false)]
    [InlineData("serve --bind $HOSTNAME", false, Ports, "add HOSTNAME: 0.0.0.0")]
    [InlineData("httpd -p $(hostname -i):3000", false, Ports, "Bind it to 0.0.0.0")]
    [InlineData("serve", false, Ports + """ "command": ["bun", "web/server.js"], """, "add HOSTNAME: 0.0.0.0")]
    [InlineData("node server.js", true, Ports, null)]
    [InlineData("node server.js", false, Ports + """ "environment": { "HOSTNAME": "0.0.0.0" }, """, null)]
    [InlineData("node server.js", false, Ports + """ "entrypoint": ["serve"], """, null)]
    [InlineData("node server.js", false, "", null)]
    public void The_plan_names_the_remedy_if_the_image_binds_to_it(
        string command, bool setsHostname, string settings, string? remedy, bool isNextJs = true)
    {
        var image = new ImageSettings([], command.Split(' '), HasHealthCheck: false, RunsAsRoot: true)
        {
            SetsHostname = setsHostname,
            IsNextJs = isNextJs,
        };
        var project = new FakeProject { State = new() { Images = new Dictionary<string, ImageSettings?> { ["web:1"] = image } } };

        var deployment = project.Translate($$""" "web": { {{settings}} "image": "web:1" }""");

        var notes = deployment.Findings.Where(finding => finding.Text.Contains("no requests from outside", StringComparison.Ordinal));
        if (remedy is null)
            Assert.Empty(notes);
        else
            Assert.Contains(remedy, Assert.Single(notes).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_variable_is_changed_if_the_command_binds_to_it()
    {
        var deployment = new FakeProject().Translate(
            $$""" "web": { {{Ports}} "command": ["sh", "-c", "httpd -p $$HOSTNAME:3000"], "image": "web:1" }""");

        Assert.Contains("HOSTNAME=0.0.0.0", Assert.Single(deployment.Services).Spec.TaskTemplate.ContainerSpec!.Env!);
    }
}
