using Xunit;

namespace Skep.Parity.Tests;

public sealed class ComparisonTests
{
    private const string IdA = "qhvkzfzhuxc4m1cnvmr3xlpd8", IdB = "bp0ni1trmx7otuldoxhk44kgz", IdC = "c2t3kdl43nevtuldoxhk44kg1";

    private readonly Pairs _pairs = new();

    [Fact]
    public void Ids_and_times_that_correspond_are_the_same()
    {
        Assert.Empty(Body($$"""{"ID":"{{IdA}}","CreatedAt":"2026-12-17T08:41:58.98Z"}""", $$"""{"ID":"{{IdB}}","CreatedAt":"2026-12-17T08:41:59.1234567Z"}"""));
        Assert.Empty(Text($"web.1.{IdA} is up 3 seconds ago", $"web.1.{IdB} is up 14 seconds ago"));
    }

    [Fact]
    public void A_reference_to_another_object_is_a_difference()
    {
        Assert.Empty(Body($"""["{IdA}"]""", $"""["{IdB}"]"""));
        Assert.Single(Body($$"""{"ServiceID":"{{IdA}}"}""", $$"""{"ServiceID":"{{IdC}}"}"""));
        Assert.Single(Body($$"""{"ServiceID":"{{IdC}}"}""", $$"""{"ServiceID":"{{IdB}}"}"""));
    }

    [Fact]
    public void An_id_and_its_beginning_are_one()
    {
        Assert.Empty(Text(IdA, IdB));
        Assert.Empty(Text($"{IdA[..12]}  web", $"{IdB[..12]}  web"));
        Assert.Single(Text($"{IdA[..12]}  web", $"{IdC[..12]}  web"));
    }

    [Fact]
    public void An_id_may_happen_to_have_no_digit() =>
        Assert.Empty(Text("l.1.saeywxehtuvj@h1    | one\nl.1.saeywxehtuvj@h1    | two", "l.1.bodcbk5k76ey@h1    | one\nl.1.bodcbk5k76ey@h1    | two"));

    [Fact]
    public void A_task_that_is_named_by_its_node_stands_anywhere_and_others_in_their_order()
    {
        Assert.Empty(Text($"j.1 Complete\nj.2 Complete\nj.{IdA} Complete", $"j.{IdB} Complete\nj.1 Complete\nj.2 Complete"));
        Assert.Single(Text($"j.1 Complete\nj.{IdA} Complete", $"j.{IdB} Failed\nj.1 Complete"));
        Assert.NotEmpty(Text("j.1 Complete\nj.2 Complete", "j.2 Complete\nj.1 Complete"));
    }

    [Fact]
    public void Null_absent_and_empty_differ()
    {
        var found = Body("""{"a":null,"b":[],"c":1}""", """{"a":[],"b":null}""");
        Assert.Equal(["body.a", "body.b", "body.c"], found.Select(d => d.At));
    }

    [Fact]
    public void Lists_may_come_in_any_order_but_with_the_same_objects()
    {
        Assert.Empty(Body("""[{"Name":"a"},{"Name":"b"}]""", """[{"Name":"b"},{"Name":"a"}]"""));
        var missing = Assert.Single(Body("""[{"Name":"a"},{"Name":"b"}]""", """[{"Name":"b"}]"""));
        Assert.Equal(("""{"Name":"a"}""", "(absent)"), (missing.Stock, missing.Skepd));
    }

    [Fact]
    public void The_width_of_a_tables_columns_does_not_count() =>
        Assert.Empty(Text($"ID     NAME\n{IdA[..12]}   web", $"ID  NAME\n{IdB[..12]}  web"));

    [Fact]
    public void Another_status_is_one_difference_whatever_the_bodies_are()
    {
        var found = Comparison.Of(Http("500", """{"message":"x"}"""), Http("200", """{"a":1,"b":2}"""), _pairs);
        Assert.Equal("status", Assert.Single(found).At);
    }

    [Theory]
    [InlineData("docker node ls", "stderr", true)]
    [InlineData("docker node ls", "stdout", false)]
    [InlineData("docker service ls", "stderr", false)]
    public void What_is_allowed_is_allowed_there_only(string step, string at, bool isAllowed)
    {
        var entry = Assert.Single(AllowedDifferences.Read("better than stock: for a test\n  docker node * :: stderr\n"));
        Assert.Equal(isAllowed, entry.Allows(Step.Parse(step), new Difference(at, "a", "b")));
    }

    private IReadOnlyList<Difference> Body(string stock, string skepd) => Comparison.Of(Http("200", stock), Http("200", skepd), _pairs);

    private IReadOnlyList<Difference> Text(string stock, string skepd) =>
        Comparison.Of(new Answer(true, new Dictionary<string, string> { ["stdout"] = stock }), new Answer(true, new Dictionary<string, string> { ["stdout"] = skepd }), _pairs);

    private static Answer Http(string status, string body) => new(true, new Dictionary<string, string> { ["status"] = status, ["body"] = body });
}
