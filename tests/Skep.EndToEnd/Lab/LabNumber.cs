namespace Skep.EndToEnd.Lab;

/// <summary>A number for lab/netlab and lab/machines that no other test or test run uses, until it is disposed.</summary>
public sealed class LabNumber : IDisposable
{
    private static readonly int s_first =
        int.TryParse(Environment.GetEnvironmentVariable("SKEP_LAB"), out var number) ? number : 60;

    private static readonly int s_last = s_first < 80 ? 79 : 99;

    private readonly FileStream _lock;

    private LabNumber(int value)
    {
        _lock = new FileStream($"/tmp/.skep-lab{value}.lock", FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        Value = value;
    }

    public int Value { get; }

    /// <summary>Takes the first free number from SKEP_LAB, or 60, on.</summary>
    public static LabNumber Take()
    {
        for (var value = s_first; value <= s_last; value++)
        {
            try
            {
                return new LabNumber(value);
            }
            catch (IOException)
            {
                // Another test has it.
            }
        }
        throw new InvalidOperationException($"all lab numbers from {s_first} to {s_last} are in use");
    }

    public void Dispose() => _lock.Dispose();
}
