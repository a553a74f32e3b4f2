namespace Skep.Lab.Experiments;

/// <summary>Writes what happens, one line for each step: the seconds since the beginning, the step, and its figures.</summary>
/// <param name="clock">Returns the seconds since the beginning.</param>
internal sealed class Narrator(TextWriter output, Func<double> clock)
{
    private readonly Lock _lock = new();

    public void Head(string title)
    {
        lock (_lock)
        {
            output.WriteLine(title);
            output.WriteLine();
            output.WriteLine("      s  step                           figures");
            output.WriteLine("-------  -----------------------------  ------------------------------------------------");
        }
    }

    public void Say(string step, string figures = "")
    {
        lock (_lock)
        {
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{clock(),7:0.0}  {step,-29}  {figures}").TrimEnd());
        }
    }
}
