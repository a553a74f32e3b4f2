using Skep.Cli;
using Xunit;

namespace Skep.UnitTests.Cli;

public sealed class ExpelCommandTests
{
    [Fact]
    public void Skeps_own_secrets_get_a_command_instead_of_their_names()
    {
        var lines = ExpelCommand.Advice(["shop_db", "skep-backup_shop_data", "skep-edge_key", "skep-volumes_backup-1"]).ToList();
        Assert.Contains("  the contents of secrets: shop_db. See: docker secret ls", lines);
        Assert.Single(lines, line => line.Contains("skep volume enable-backups", StringComparison.Ordinal));
        Assert.Single(lines, line => line.Contains("skep edge certificate order", StringComparison.Ordinal));
        Assert.DoesNotContain(lines, line => line.Contains("--follow", StringComparison.Ordinal));
    }

    [Fact]
    public void The_key_of_a_short_lived_helper_needs_no_advice() =>
        Assert.Equal(ExpelCommand.Advice([]), ExpelCommand.Advice(["skep-volumes_helper-1"]));
}
