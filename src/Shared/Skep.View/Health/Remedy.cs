using System.Globalization;
using System.Runtime.CompilerServices;

namespace Skep.View.Health;

/// <summary>One sentence of a remedy, and the commands that it names.</summary>
public sealed record RemedyStep(string Text, IReadOnlyList<RemedyCommand> Commands);

/// <summary>
/// What to do about a problem. Write it as an interpolated string, such as <c>$"if it hangs, {Run.Restart(name)}"</c>.
/// The commands and remedies in its holes keep their types, so nobody has to find them in the text.
/// </summary>
[InterpolatedStringHandler]
public sealed class Remedy : IEquatable<Remedy>
{
    /// <summary>Nothing must be done, or nobody knows what helps.</summary>
    public static readonly Remedy None = new([]);

    private readonly List<RemedyStep> _steps;

    public Remedy(IEnumerable<RemedyStep> steps) => _steps = [.. steps];

    /// <summary>The compiler calls this and the Append methods for an interpolated string. Nothing else may.</summary>
    public Remedy(int literalLength, int formattedCount) => _steps = new(Math.Sign(literalLength + formattedCount));

    public IReadOnlyList<RemedyStep> Steps => _steps;

    /// <summary>The first one is the main advice.</summary>
    public IEnumerable<RemedyCommand> Commands => _steps.SelectMany(step => step.Commands);

    public bool IsEmpty => _steps.Count == 0;

    /// <summary>Commands stand between backticks.</summary>
    public string Text => string.Join(". ", _steps.Select(step => step.Text));

    public static implicit operator Remedy(RemedyCommand command) => Of($"{command}");

    public static Remedy Of(Remedy remedy) => remedy;

    public static Remedy If(bool condition, Remedy remedy) => condition ? remedy : None;

    public bool Has(CommandKind kind) => Commands.Any(command => command.Kind == kind);

    /// <summary>Continues with another sentence.</summary>
    public Remedy Then(Remedy next) => new([.. _steps, .. next._steps]);

    /// <summary>Leaves out the sentences that name such a command.</summary>
    public Remedy Without(CommandKind kind) => new(_steps.Where(step => step.Commands.All(command => command.Kind != kind)));

    /// <summary>Keeps only the main advice, and only if it is such a command.</summary>
    public Remedy Only(CommandKind kind) => new(_steps.Take(1).Where(step => step.Commands is [var main, ..] && main.Kind == kind));

    public void AppendLiteral(string text) => Append(new(text, []));

    public void AppendFormatted(string? text) => AppendLiteral(text ?? "");

    public void AppendFormatted(long number) => AppendLiteral(number.ToString(CultureInfo.InvariantCulture));

    public void AppendFormatted(RemedyCommand command) => Append(new($"`{command.Line}`", [command]));

    public void AppendFormatted(Remedy remedy)
    {
        if (remedy.IsEmpty)
            return;
        Append(remedy._steps[0]);
        _steps.AddRange(remedy._steps.Skip(1));
    }

    public bool Equals(Remedy? other) => Text == other?.Text;

    public override bool Equals(object? obj) => Equals(obj as Remedy);

    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => Text;

    private void Append(RemedyStep part)
    {
        if (part.Text.Length == 0)
            return;
        if (_steps is [.., var last])
            _steps[^1] = new(last.Text + part.Text, [.. last.Commands, .. part.Commands]);
        else
            _steps.Add(part);
    }
}
