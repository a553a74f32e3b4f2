using System.Text.RegularExpressions;

namespace Skep.Leader.Control.Templates;

/// <summary>
/// Finds errors in the templates (Go's text/template) that an engine expands for each task, so that the user gets the error and not every task fails. The content of
/// a block is only parsed if it may never be executed. The messages are those of Go.
/// </summary>
internal sealed partial class TemplateCheck
{
    private const int MaxDepth = 100;

    private readonly string _text;

    /// <summary>The blocks around an action.</summary>
    private readonly Stack<Block> _blocks = new();

    /// <summary>The variables with their types; null when the type is not known.</summary>
    private readonly List<(string Name, string? Type)> _variables = [("$", TemplateTypes.Context)];

    private readonly HashSet<string> _defined = new(StringComparer.Ordinal);
    private readonly List<(TemplateToken Name, string Action)> _wanted = [];
    private readonly List<TemplateToken> _tokens = [];
    private int _next;
    private int _depth;

    /// <summary>The first error that only an execution shows. Go parses the whole text before.</summary>
    private FormatException? _failure;

    private TemplateCheck(string text) => _text = text;

    private bool IsExecuted => _blocks.Count == 0 || _blocks.Peek().IsExecuted;

    /// <summary>The type of "." where the action stands; null when it is not known.</summary>
    private string? Dot => _blocks.Count == 0 ? TemplateTypes.Context : _blocks.Peek().Dot;

    private TemplateToken? Current => _next < _tokens.Count ? _tokens[_next] : null;

    private bool IsAtEndOfCommand => Current is null or { Text: "|" or ")" };

    /// <exception cref="FormatException">The first error, with Go's message.</exception>
    public static void Check(string text) => new TemplateCheck(text).CheckAll();

    /// <summary>An error that parsing shows.</summary>
    public static FormatException Fault(string text, int at, string what) => new($"template: expansion:{LineOf(text, at)}: {what}");

    private void CheckAll()
    {
        for (var at = 0; (at = _text.IndexOf("{{", at, StringComparison.Ordinal)) >= 0;)
        {
            if (Comment().Match(_text, at) is { Success: true } comment)
            {
                at += comment.Length;
                continue;
            }
            at = TemplateToken.ReadAction(_text, at + 2, _tokens);
            _next = 0;
            CheckAction();
        }
        if (_blocks.Count > 0)
            throw Fault(_text.Length, "unexpected EOF");
        foreach (var (name, action) in _wanted.Where(wanted => !_defined.Contains(wanted.Name.Text)))
            Fail(name.At, $"{{{{{action}}}}}", $"template {name.Text} not defined");
        if (_failure is not null)
            throw _failure;
    }

    private void CheckAction()
    {
        var word = Current?.Text ?? "";
        switch (word)
        {
            case "if" or "with" or "range" or "block" or "define":
                BeginBlock(word);
                break;
            case "else" or "end" when _blocks.Count == 0:
                throw Fault(Current!.Value.At, $"unexpected {{{{{word}}}}}");
            case "else":
                _next++;
                BeginElse();
                break;
            case "end":
                _next++;
                ForgetVariables(_blocks.Pop().Variables);
                break;
            case "template":
                _next++;
                var name = ReadName(word);
                if (IsExecuted)
                    _wanted.Add((name, Source(_tokens[0], _tokens[^1])));
                if (Current is not null)
                    CheckPipeline(word);
                break;
            case "break" or "continue":
                if (!_blocks.Any(block => block.Word == "range"))
                    throw Fault(Current!.Value.At, $"{{{{{word}}}}} outside {{{{range}}}}");
                _next++;
                break;
            default:
                word = "command";
                CheckPipeline(word);
                break;
        }
        if (Current is { } left)
            throw Fault(left.At, $"unexpected {left.Shown} in {(word == "define" ? "define clause" : word)}");
    }

    private void BeginBlock(string word)
    {
        var variables = _variables.Count;
        _next++;
        if (word is "block" or "define")
            _defined.Add(ReadName(word).Text);
        if (word == "define")
        {
            _blocks.Push(new Block(word, variables, IsExecuted: false, Dot: null));
            return;
        }
        var value = _tokens[_next..];
        var type = CheckPipeline(word);
        // Newer engines count up to a number.
        if (word == "range" && type is not (null or TemplateTypes.Labels or "int"))
            Fail(value[0].At, Source(value[0], value[^1]), $"range can't iterate over a {type}");
        // No field is ever empty, besides the labels.
        var isTrue = word is "if" or "with" && type is not (null or TemplateTypes.Labels) && value.All(token => token.IsField || token.Text is "." or "$");
        _blocks.Push(new Block(word, variables, IsExecuted && isTrue, word == "if" ? Dot : type));
    }

    private void BeginElse()
    {
        var block = _blocks.Pop();
        ForgetVariables(block.Variables);
        if (block.Word is "else" or "define" or "block")
            throw Fault(_tokens[0].At, "expected end; found {{else}}");
        _blocks.Push(block with { Word = Current is null ? "else" : block.Word, IsExecuted = false });
        if (Current is not { Text: "if" or "with" } again)
            return;
        _next++;
        CheckPipeline(again.Text);
    }

    private TemplateToken ReadName(string clause)
    {
        if (Current is not { IsText: true } name)
            throw Fault(_tokens[0].At, $"unexpected {Current?.Shown ?? "\"}}\""} in {clause} clause");
        _next++;
        return name;
    }

    private void ForgetVariables(int count) => _variables.RemoveRange(count, _variables.Count - count);

    /// <summary>Checks a pipeline such as $x := .Task.Name | printf "%s". Each command gets the result of the one before.</summary>
    /// <returns>The type of its result; null when it is not known.</returns>
    private string? CheckPipeline(string context)
    {
        if (++_depth > MaxDepth)
            throw Fault(_text.Length, "max expression depth exceeded");
        List<string> declared = [];
        while (Current is { IsVariable: true } variable && _next + 1 < _tokens.Count && _tokens[_next + 1].Text is "," or ":=" or "=")
        {
            declared.Add(variable.Text);
            _next += 2;
            if (_tokens[_next - 1].Text == ",")
                continue;
            if (declared.Count > (context == "range" ? 2 : 1))
                throw Fault(variable.At, $"too many declarations in {context}");
            if (_tokens[_next - 1].Text == "=" && declared.Exists(name => !_variables.Exists(known => known.Name == name)))
                throw Fault(variable.At, $"undefined variable: {variable.Text}");
            break;
        }
        var type = CheckCommand(context, []);
        while (Current is { Text: "|" })
        {
            _next++;
            if (Current is { } first && (first.ConstantType is not null || first.Text is "." or "nil"))
                throw Fault(first.At, "non executable command in pipeline");
            type = CheckCommand(context, [type]);
        }
        _variables.AddRange(declared.Select(name => (name, context == "range" ? null : type)));
        _depth--;
        return type;
    }

    /// <param name="piped">The type of the result of the command before; empty when there is none.</param>
    private string? CheckCommand(string context, string?[] piped)
    {
        List<Operand> operands = [];
        while (!IsAtEndOfCommand)
        {
            operands.Add(ReadOperand());
            if (!IsAtEndOfCommand && Current!.Value.Follows(_tokens[_next - 1]))
                throw Fault(Current.Value.At, $"unexpected {Current.Value.Shown} in operand");
        }
        if (operands.Count == 0)
            throw Fault(_text.Length, $"missing value for {context}");
        if (!IsExecuted)
            return null;
        var command = operands[0];
        var hasArguments = operands.Count + piped.Length > 1;
        if (command.First is { IsWord: true, ConstantType: null, Text: not "nil" })
            return Call(operands, piped);
        if (command.First.Text == "nil")
            Fail(command, "nil is not a command");
        else if (hasArguments)
            Fail(command, command.Last.IsField ? $"{command.Last.Text[1..]} has arguments but cannot be invoked as function" : $"can't give argument to non-function {command.Source}");
        return TypeOf(command);
    }

    private Operand ReadOperand()
    {
        var first = _next;
        var token = _tokens[_next++];
        string? type = null;
        if (token.Text == "(")
        {
            type = CheckPipeline("parenthesized pipeline");
            if (Current is not { Text: ")" })
                throw Fault(token.At, "unclosed left paren");
            _next++;
        }
        else if (token.IsVariable)
        {
            var known = _variables.FindLastIndex(variable => variable.Name == token.Text);
            if (known < 0)
                throw Fault(token.At, $"undefined variable \"{token.Text}\"");
            type = _variables[known].Type;
        }
        else if (token.IsWord && token.ConstantType is null && token.Text != "nil" && !TemplateTypes.Functions.ContainsKey(token.Text))
            throw Fault(token.At, $"function \"{token.Text}\" not defined");
        else if (token.Text is "," or "=" or ":=")
            throw Fault(token.At, $"unexpected {token.Shown} in operand");
        else
            type = token.ConstantType ?? (token.Text == "." || token.IsField ? Dot : null);

        var fields = token.IsField ? first : _next;
        while (Current is { IsField: true } field && field.Follows(_tokens[_next - 1]))
            _next++;
        if (_next > fields && (token.ConstantType is not null || token.Text == "nil"))
            throw Fault(token.At, $"unexpected . after term {token.Shown}");
        return new Operand(_tokens[first.._next], _tokens[fields.._next], type, Source(token, _tokens[_next - 1]));
    }

    private string? Call(List<Operand> operands, string?[] piped)
    {
        var name = operands[0].First.Text;
        var function = TemplateTypes.Functions[name];
        var count = operands.Count - 1 + piped.Length;
        if (count < function.Least || count > function.Most)
        {
            Fail(operands[0], $"wrong number of args for {name}: want {(function.Most > function.Least ? "at least " : "")}{function.Least} got {count}");
            return function.Returns;
        }
        // These two stop at the first argument that decides, so the others may never be evaluated.
        if (name is "and" or "or")
        {
            if (operands.Count > 1)
                TypeOf(operands[1]);
            return null;
        }
        List<string?> given = [.. operands.Skip(1).Select(TypeOf), .. piped];
        for (var i = 0; i < Math.Min(function.Texts, operands.Count - 1); i++)
        {
            if (given[i] is { } type and not TemplateTypes.Text)
                Fail(operands[i + 1], operands[i + 1].First.ConstantType is null ? $"wrong type for value; expected string; got {type}" : $"expected string; found {operands[i + 1].Source}");
        }
        if (!given.Contains(null) && function.Mistake?.Invoke(given!) is { } mistake)
            Fail(operands[0].First.At, Source(operands[0].First, operands[^1].Last), $"error calling {name}: {mistake}");
        return function.Returns;
    }

    /// <summary>Follows the fields of an operand. Returns null when its type is not known.</summary>
    private string? TypeOf(Operand operand)
    {
        var type = operand.Type;
        foreach (var field in operand.Fields)
        {
            if (type is null)
                return null;
            var name = field.Text[1..];
            if (TemplateTypes.OfField(type, name) is not { } next)
            {
                Fail(operand, type == TemplateTypes.Labels ? $"map has no entry for key \"{name}\"" : $"can't evaluate field {name} in type {type}");
                return null;
            }
            type = next;
        }
        return type;
    }

    private string Source(TemplateToken first, TemplateToken last) => _text[first.At..(last.At + last.Text.Length)];

    private FormatException Fault(int at, string what) => Fault(_text, at, what);

    /// <summary>Go names the place of a field's second part, if it has one.</summary>
    private void Fail(Operand operand, string what) => Fail(operand.Tokens[operand.Fields.Count > 0 && operand.Tokens.Count > 1 ? 1 : 0].At, operand.Source, what);

    private void Fail(int at, string node, string what) =>
        _failure ??= new FormatException($"template: expansion:{LineOf(_text, at)}:{at - (_text.LastIndexOf('\n', at) + 1)}: executing \"expansion\" at <{node}>: {what}");

    private static int LineOf(string text, int at) => text.AsSpan(0, at).Count('\n') + 1;

    [GeneratedRegex(@"\G{{(?:-\s+)?/\*.*?\*/(?:\s+-)?}}", RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex Comment();

    /// <param name="Word">The action that began it, or "else".</param>
    /// <param name="Variables">The number of variables before it.</param>
    /// <param name="IsExecuted">Whether its content is always executed.</param>
    /// <param name="Dot">The type of "." in it; null when it is not known.</param>
    private sealed record Block(string Word, int Variables, bool IsExecuted, string? Dot);

    /// <param name="Tokens">All its tokens.</param>
    /// <param name="Fields">Those at its end that are fields.</param>
    /// <param name="Type">The type of what stands before the fields; null when it is not known.</param>
    /// <param name="Source">Its text.</param>
    private sealed record Operand(IReadOnlyList<TemplateToken> Tokens, IReadOnlyList<TemplateToken> Fields, string? Type, string Source)
    {
        public TemplateToken First => Tokens[0];

        public TemplateToken Last => Tokens[^1];
    }
}
