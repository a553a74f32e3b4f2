using Skep.Compose;
using Xunit;

namespace Skep.UnitTests.Compose;

public sealed class SourcePlaceTests
{
    private const string Base = """
        # services: of the shop
        services:
          "app.web":
            image: web:1
            ports:
              - target: 80
            devices: ["/dev/a"]
          db:
            image: db:1
        """;

    private const string Override = "services:\n  db:\n    privileged: true\n";

    [Theory]
    [InlineData("services.app.web.devices", "compose.yaml:7")]
    [InlineData("services.db.privileged", "prod.yaml:3")]
    [InlineData("services.app.web.privileged", "compose.yaml:3")]
    [InlineData("secrets.key", null)]
    public void What_is_refused_is_found_where_it_stands_or_at_what_holds_it(string place, string? found) =>
        Assert.Equal(found, SourcePlace.Of([("compose.yaml", Base), ("prod.yaml", Override)], place));
}
