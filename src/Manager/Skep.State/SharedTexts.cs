namespace Skep.State;

/// <summary>Returns one shared string for equal strings. Engines report about ten different texts for a million tasks, each as a new string.</summary>
/// <remarks>The set is cleared when it is full, because some texts occur only once. Not thread-safe.</remarks>
internal sealed class SharedTexts
{
    private const int MaxTexts = 256;
    private const int MaxLength = 256;

    private readonly HashSet<string> _texts = [];

    public string Of(string text)
    {
        if (text.Length is 0 or > MaxLength)
            return text;
        if (_texts.TryGetValue(text, out var shared))
            return shared;
        if (_texts.Count == MaxTexts)
            _texts.Clear();
        _texts.Add(text);
        return text;
    }
}
