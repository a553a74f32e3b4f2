using Skep.Leader;
using Skep.Leader.Control.Templates;
using Xunit;

namespace Skep.UnitTests.Leader.Control;

public sealed class TemplateTests
{
    /// <summary>Asked of stock managers, 20.10 and 26.1; null: they take it.</summary>
    [Theory]
    [InlineData("web-{{.Task.Slot}}.{{ .Node.Platform.OS }}", null)]
    [InlineData("{{if .Service.Name}}a{{end}}", null)]
    [InlineData("{{.Task.Slot | printf \"%d\"}}", null)]
    [InlineData("a}}b", null)]
    [InlineData("{{index .Service.Labels \"a\"}}", null)]
    [InlineData("{{/* c */}}", null)]
    [InlineData("{{$x := .Task.Slot}}{{$x}}", null)]
    [InlineData("{{join .Task.Name \"x\"}}", null)]
    [InlineData("{{.Service}}", null)]
    [InlineData("{{1}}", null)]
    [InlineData("{{.Nonsense}}", "1:2: executing \"expansion\" at <.Nonsense>: can't evaluate field Nonsense in type *template.Context")]
    [InlineData("{{.Service.Nonsense}}", "1:10: executing \"expansion\" at <.Service.Nonsense>: can't evaluate field Nonsense in type struct { ID string; Name string; Labels map[string]string }")]
    [InlineData("{{.Service.Labels.x.y}}", "1:10: executing \"expansion\" at <.Service.Labels.x.y>: map has no entry for key \"x\"")]
    [InlineData("{{.Service.Name.x}}", "1:10: executing \"expansion\" at <.Service.Name.x>: can't evaluate field x in type string")]
    [InlineData("{{", "1: unclosed action")]
    [InlineData("{{.Node.Hostname", "1: unclosed action")]
    [InlineData("{{}}", "1: missing value for command")]
    [InlineData("{{if}}", "1: missing value for if")]
    [InlineData("{{foo}}", "1: function \"foo\" not defined")]
    [InlineData("{{.Service.Name | upper}}", "1: function \"upper\" not defined")]
    [InlineData("{{$y}}", "1: undefined variable \"$y\"")]
    [InlineData("{{end}}", "1: unexpected {{end}}")]
    [InlineData("{{nil}}", "1:2: executing \"expansion\" at <nil>: nil is not a command")]
    [InlineData("{{.Service.Name .Task.Name}}", "1:10: executing \"expansion\" at <.Service.Name>: Name has arguments but cannot be invoked as function")]
    public void Mistakes_are_found_as_stock_managers_find_them(string template, string? mistake) => Assert.Equal(mistake is null ? null : $"template: expansion:{mistake}", MistakeIn(template));

    /// <summary>Also asked of stock managers: what functions take, and what an action may hold.</summary>
    [Theory]
    [InlineData("{{len .Service.Labels}}{{eq (len .Task.Name) 1}}{{index (print 1) 0}}{{slice .Task.Name 0 1}}", null)]
    [InlineData("{{template \"x\" .Task}}{{define \"x\"}}a{{end}}", null)]
    [InlineData("{{$a := 1}}{{lt $a 2}}{{print nil}}{{(.Task).Name}}{{or \"a\" .Bad}}", null)]
    [InlineData("{{template \"x\"}}", "1:11: executing \"expansion\" at <{{template \"x\"}}>: template \"x\" not defined")]
    [InlineData("{{template x}}", "1: unexpected \"x\" in template clause")]
    [InlineData("{{define}}a{{end}}", "1: unexpected \"}}\" in define clause")]
    [InlineData("{{len}}", "1:2: executing \"expansion\" at <len>: wrong number of args for len: want 1 got 0")]
    [InlineData("{{len 3}}", "1:2: executing \"expansion\" at <len 3>: error calling len: len of type int")]
    [InlineData("{{len (not 1)}}", "1:2: executing \"expansion\" at <len (not 1)>: error calling len: len of type bool")]
    [InlineData("{{call .Node.ID}}", "1:2: executing \"expansion\" at <call .Node.ID>: error calling call: non-function of type string")]
    [InlineData("{{eq}}", "1:2: executing \"expansion\" at <eq>: wrong number of args for eq: want at least 1 got 0")]
    [InlineData("{{if eq .Task.Slot 1}}a{{end}}", "1:5: executing \"expansion\" at <eq .Task.Slot 1>: error calling eq: incompatible types for comparison: string and int")]
    [InlineData("{{lt 1 1.5}}", "1:2: executing \"expansion\" at <lt 1 1.5>: error calling lt: incompatible types for comparison")]
    [InlineData("{{lt true false}}", "1:2: executing \"expansion\" at <lt true false>: error calling lt: invalid type for comparison")]
    [InlineData("{{index .Service.Labels 0}}", "1:2: executing \"expansion\" at <index .Service.Labels 0>: error calling index: value has type int; should be string")]
    [InlineData("{{index .Task.Name \"a\"}}", "1:2: executing \"expansion\" at <index .Task.Name \"a\">: error calling index: cannot index slice/array with type string")]
    [InlineData("{{index 1 0}}", "1:2: executing \"expansion\" at <index 1 0>: error calling index: can't index item of type int")]
    [InlineData("{{slice 1}}", "1:2: executing \"expansion\" at <slice 1>: error calling slice: can't slice item of type int")]
    [InlineData("{{join \"a\" 1}}", "1:11: executing \"expansion\" at <1>: expected string; found 1")]
    [InlineData("{{join .Service.Labels \"a\"}}", "1:15: executing \"expansion\" at <.Service.Labels>: wrong type for value; expected string; got map[string]string")]
    [InlineData("{{printf 1}}", "1:9: executing \"expansion\" at <1>: expected string; found 1")]
    [InlineData("{{1 2}}", "1:2: executing \"expansion\" at <1>: can't give argument to non-function 1")]
    [InlineData("{{.Task .Name}}", "1:2: executing \"expansion\" at <.Task>: Task has arguments but cannot be invoked as function")]
    [InlineData("{{and .Bad 1}}", "1:6: executing \"expansion\" at <.Bad>: can't evaluate field Bad in type *template.Context")]
    [InlineData("{{$a := .Task}}{{$a.Bad}}", "1:19: executing \"expansion\" at <$a.Bad>: can't evaluate field Bad in type struct { ID string; Name string; Slot string }")]
    [InlineData("{{.Bad}}{{foo}}", "1: function \"foo\" not defined")]
    [InlineData("{{ .Task.Name}", "1: bad character U+007D '}'")]
    [InlineData("{{.Task..Name}}", "1: unexpected <.> in operand")]
    [InlineData("{{true.a}}", "1: unexpected . after term \"true\"")]
    [InlineData("{{1x}}", "1: bad number syntax: \"1x\"")]
    [InlineData("{{`a}}", "1: unterminated raw quoted string")]
    [InlineData("{{if 1}}a{{else}}b{{else}}c{{end}}", "1: expected end; found {{else}}")]
    [InlineData("{{continue}}", "1: {{continue}} outside {{range}}")]
    [InlineData("{{$a, $b := 1}}", "1: too many declarations in command")]
    [InlineData("{{if .Service.Name}}{{.Bad}}{{end}}", "1:22: executing \"expansion\" at <.Bad>: can't evaluate field Bad in type *template.Context")]
    [InlineData("{{with .Node}}{{.Hostname}}{{.Bad}}{{end}}", "1:29: executing \"expansion\" at <.Bad>: can't evaluate field Bad in type struct { ID string; Hostname string; Platform template.Platform }")]
    [InlineData("{{if eq .Node.Hostname \"a\"}}{{.Bad}}{{end}}", null)]
    [InlineData("{{if 1}}a{{end x}}", "1: unexpected \"x\" in end")]
    public void Functions_and_clauses_are_checked_as_stock_managers_check_them(string template, string? mistake) => Assert.Equal(mistake is null ? null : $"template: expansion:{mistake}", MistakeIn(template));

    /// <summary>Stock managers refuse these too, in other words.</summary>
    [Theory]
    [InlineData("{{\"\\q\"}}")]
    [InlineData("{{'ab'}}")]
    [InlineData("{{0x}}")]
    [InlineData("{{\"a\" | 1}}")]
    [InlineData("{{1 | len}}")]
    [InlineData("{{range .Task.Name}}a{{end}}")]
    [InlineData("{{range .Node}}a{{end}}")]
    [InlineData("{{(.Task).Bad}}")]
    [InlineData("{{/*a*/ }}")]
    public void Other_mistakes_are_found(string template) => Assert.NotNull(MistakeIn(template));

    /// <summary>By the rules of Go's text/template.</summary>
    [Theory]
    [InlineData("{{- .Task.Name -}} {{print \"}}\" `{{` 'a' -3 .5 1e+3 0x1F true}}", false)]
    [InlineData("{{if .Service.Labels}}{{.Service.Labels.x}}{{else if .Bad}}{{.Bad}}{{else}}b{{end}}", false)]
    [InlineData("{{with $n := .Node}}{{.Hostname}}{{$n.ID}}{{end}}", false)]
    [InlineData("{{range $k, $v := .Service.Labels}}{{$k}}={{$v}}{{break}}{{end}}", false)]
    [InlineData("{{define \"a\"}}{{.Any}}{{end}}{{template \"a\" .Task}}{{block \"b\" .Task}}{{.Slot}}{{end}}", false)]
    [InlineData("{{or .Service.Name .Nonsense}}{{(index .Service.Labels \"a\").b}}{{$.Task.ID}}", false)]
    [InlineData("{{with $n := .Node}}a{{end}}{{$n}}", true)]
    [InlineData("{{if .Task.ID}}a", true)]
    [InlineData("{{if .Task.ID}}{{upper .Task.ID}}{{end}}", true)]
    [InlineData("{{$.Nonsense}}", true)]
    [InlineData("{{(print .Nonsense)}}", true)]
    [InlineData("{{(print 1}}", true)]
    [InlineData("{{print 1)}}", true)]
    [InlineData("{{.Task.ID | }}", true)]
    [InlineData("{{\"a}}", true)]
    [InlineData("{{break}}", true)]
    [InlineData("{{/* c }}", true)]
    [InlineData("{{#}}", true)]
    public void Blocks_variables_and_texts_are_understood(string template, bool isMistaken) => Assert.Equal(isMistaken, MistakeIn(template) is not null);

    [Fact]
    public void Deep_nesting_is_refused() => Assert.NotNull(MistakeIn("{{" + new string('(', 1_000_000)));

    [Fact]
    public void A_service_is_refused_with_the_place_of_the_mistake()
    {
        Refused("expanding hostname failed: template: expansion:1: unclosed action", c => c.Hostname = "{{");
        Refused("expanding env failed: expanding env \"A={{\": template: expansion:1: unclosed action", c => c.Env.Add("A={{"));
        Refused("expanding mounts failed: expanding mount source \"{{\": template: expansion:1: unclosed action", c => c.Mounts.Add(new Wire.Mount { Source = "{{", Target = "/a" }));
        Refused("expanding mounts failed: expanding mount target \"/{{\": template: expansion:1: unclosed action", c => c.Mounts.Add(new Wire.Mount { Target = "/{{" }));
        Refused("expanding mounts failed: expanding volume labels: expanding map entry \"a\"=\"{{\": template: expansion:1: unclosed action",
            c => c.Mounts.Add(new Wire.Mount { Target = "/a", VolumeOptions = new Wire.Mount.Types.VolumeOptions { Labels = { ["a"] = "{{" } } }));
        new LoopHarness(() => []).CreateService(With(c =>
        {
            c.Env.Add("{{=1");
            c.Dir = "{{";
        }));
    }

    private static void Refused(string words, Action<Wire.ContainerSpec> change)
    {
        var refusal = Assert.Throws<ControlException>(() => new LoopHarness(() => []).CreateService(With(change)));
        Assert.Equal((ControlError.InvalidArgument, words), (refusal.Error, refusal.Message));
    }

    private static Wire.ServiceSpec With(Action<Wire.ContainerSpec> change)
    {
        var spec = Specs.Replicated("web", 1);
        change(spec.Task.Container);
        return spec;
    }

    private static string? MistakeIn(string template)
    {
        try
        {
            TemplateCheck.Check(template);
            return null;
        }
        catch (FormatException mistake)
        {
            return mistake.Message;
        }
    }
}
