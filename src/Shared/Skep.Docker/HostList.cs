namespace Skep.Docker;

/// <summary>A few hostnames in one label. It compares by value.</summary>
/// <param name="Text">Separated by spaces; null for none.</param>
public readonly record struct HostList(string? Text)
{
    private const int MaxCount = 20;

    public IReadOnlyList<string> Names => Text is null ? [] : Array.FindAll(Text.Split(' '), RecordLabels.IsPlainName);

    /// <summary>Beyond the limit, those that were added first are dropped.</summary>
    public HostList With(params IEnumerable<string> hostnames) => Of(Names.Union(hostnames).TakeLast(MaxCount));

    public HostList Without(params IEnumerable<string> hostnames) => Of(Names.Except(hostnames));

    private static HostList Of(IEnumerable<string> names) =>
        new(string.Join(' ', names.Where(name => name.Length > 0)) is [_, ..] text ? text : null);
}
