using Skep.Compose.Model;
using Skep.Operations.Sources;
using Xunit;

namespace Skep.UnitTests.Cli;

/// <summary>Skep's own lines in what docker compose prints.</summary>
public sealed class ComposeExtensionsTests
{
    [Fact]
    public void A_service_gets_its_own_names()
    {
        var project = Project.Parse("""{ "name": "shop", "services": { "db": {}, "web": {} } }""");
        ComposeExtensions.Add(project, "services:\n  db:\n    image: db\n  web:\n    x-ports:\n      - app.example.com:8000/https\n      - b.example:80\n");
        Assert.Equal(["app.example.com:8000/https", "b.example:80"], project.Services["web"].Addresses);
        Assert.Null(project.Services["db"].Addresses);
    }

    [Theory]
    [InlineData("x-schedule: 0 3 * * *", "skep.schedule=0 3 * * *")]
    [InlineData("x-scale: { min: 2, max: 9 }", "skep.scale.min=2 skep.scale.max=9")]
    [InlineData("x-rebalance: true", "skep.rebalance=true")]
    [InlineData("x-priority: -10", "skep.priority=-10")]
    [InlineData("x-backup: { keep: { daily: 7 }, before: [a, b] }", "skep.backup.keep.daily=7 skep.backup.before=[\"a\",\"b\"]")]
    [InlineData("x-backup: { folders: [/srv/a, /srv/b] }", "skep.backup-folders=/srv/a:/srv/b skep.backup=daily")]
    [InlineData("x-backup: { schedule: never, folders: /srv/a }", "skep.backup.schedule=never skep.backup-folders=/srv/a")]
    [InlineData("x-other: 1", "")]
    public void Lines_become_labels(string line, string labels)
    {
        var project = Project.Parse("""{ "services": { "web": {} } }""");
        ComposeExtensions.Add(project, $"services:\n  web:\n    {line}\n");
        Assert.Equal(labels, string.Join(' ', project.Services["web"].SkepLabels.Select(label => $"{label.Key}={label.Value}")));
    }

    [Theory]
    [InlineData("x-replicated: {size: 20G}", "20G")]
    [InlineData("x-other: 1", null)]
    [InlineData("x-replicate: {size: 20G}", "volumes.data.x-replicate is unknown: did you mean x-replicated?")]
    [InlineData("x-replicated: true", "volumes.data.x-replicated takes only a size, such as x-replicated: {size: 20G}")]
    public void A_volume_gets_its_size_or_an_error(string line, string? expected)
    {
        var project = Project.Parse("""{ "volumes": { "data": {} } }""");
        var error = Record.Exception(() => ComposeExtensions.Add(project, $"volumes:\n  data:\n    {line}\n"));
        Assert.Equal(expected, error?.Message ?? project.Volumes!["data"]!.ReplicatedSize);
    }

    [Theory]
    [InlineData("x-shedule: '@daily'", "services.web.x-shedule is unknown: did you mean x-schedule?")]
    [InlineData("deploy: { x-schedule: '@daily' }", "services.web.deploy.x-schedule belongs in the service itself, beside deploy")]
    public void A_misspelled_or_misplaced_key_is_refused(string line, string message) => Assert.Equal(message, Assert.Throws<FormatException>(() =>
        ComposeExtensions.Add(Project.Parse("""{ "services": { "web": {} } }"""), $"services:\n  web:\n    {line}\n")).Message);

    [Fact]
    public void Data_folders_under_a_service_are_refused() => Assert.Equal(
        "services.web.x-data-folders belongs at the top level of the file, beside services",
        Assert.Throws<FormatException>(() => ComposeExtensions.Add(
            Project.Parse("""{ "services": { "web": {} } }"""), "services:\n  web:\n    x-data-folders: [up]\n")).Message);

    [Fact]
    public void What_is_no_list_is_refused() =>
        Assert.Contains("services.web.x-ports must be a list", Assert.Throws<FormatException>(() => ComposeExtensions.Add(Project.Parse("""{ "services": { "web": {} } }"""), "services:\n  web:\n    x-ports: app.example.com\n")).Message, StringComparison.Ordinal);
}
