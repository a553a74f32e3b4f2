namespace Skep.Routes;

/// <summary>Reads a rule from left to right. <c>&amp;&amp;</c> binds closer than <c>||</c>.</summary>
/// <param name="isLenient">Whether a matcher that is not understood gets the value that lets the most requests match.</param>
internal sealed class RuleReader(string text, bool isLenient = false)
{
    private const int DeepestNesting = 50;

    private int _at;
    private int _depth;
    private bool _isNegated;

    public RulePart ReadAll()
    {
        var all = ReadAny();
        return _at == text.Length ? all : throw Unexpected();
    }

    private RulePart ReadAny()
    {
        if (++_depth > DeepestNesting)
            throw new FormatException($"a rule can nest at most {DeepestNesting} parentheses");
        var any = new List<RulePart>();
        do
            any.Add(ReadEach());
        while (Takes("||"));
        _depth--;
        return RulePart.Any(any);
    }

    private RulePart ReadEach()
    {
        var each = new List<RulePart>();
        do
            each.Add(ReadOne());
        while (Takes("&&"));
        return RulePart.Each(each);
    }

    private RulePart ReadOne()
    {
        var isNot = false;
        while (Takes("!"))
            isNot = !isNot;
        _isNegated ^= isNot;
        RulePart one;
        if (Takes("("))
        {
            one = ReadAny();
            Need(")");
        }
        else
        {
            one = ReadMatcher();
        }
        _isNegated ^= isNot;
        return isNot ? one.Not() : one;
    }

    private RulePart ReadMatcher()
    {
        var from = _at;
        while (_at < text.Length && char.IsAsciiLetter(text[_at]))
            _at++;
        var name = text[from.._at];
        if (name.Length == 0)
            throw Unexpected();
        Need("(");
        var values = new List<string>();
        do
            values.Add(ReadValue());
        while (Takes(","));
        Need(")");
        try
        {
            return RuleMatchers.Of(name, values);
        }
        catch (FormatException) when (isLenient)
        {
            var matches = !_isNegated;
            return RulePart.Of((in RequestHead _) => matches);
        }
    }

    private string ReadValue()
    {
        SkipSpace();
        if (_at == text.Length || text[_at] is not ('`' or '"' or '\''))
            throw Unexpected();
        var (quote, from) = (text[_at], _at);
        var value = new System.Text.StringBuilder();
        for (_at++; _at < text.Length && text[_at] != quote; _at++)
        {
            // As in Go: within double quotes, a backslash is written twice.
            if (quote == '"' && text[_at] == '\\' && _at + 1 < text.Length && text[_at + 1] is '\\' or '"')
                _at++;
            value.Append(text[_at]);
        }
        if (_at == text.Length)
            throw new FormatException($"unterminated string at character {from + 1}: {text}");
        _at++;
        SkipSpace();
        return value.ToString();
    }

    private void Need(string word)
    {
        if (!Takes(word))
            throw Unexpected();
    }

    private bool Takes(string word)
    {
        SkipSpace();
        if (string.CompareOrdinal(text, _at, word, 0, word.Length) != 0)
            return false;
        _at += word.Length;
        SkipSpace();
        return true;
    }

    private void SkipSpace()
    {
        while (_at < text.Length && char.IsWhiteSpace(text[_at]))
            _at++;
    }

    private FormatException Unexpected() => new(_at == text.Length ? $"the rule ends too early: {text}"
        : $"unexpected '{text[_at]}' at character {_at + 1}: {text}");
}
