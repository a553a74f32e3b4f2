using System.Text;

namespace Skep.Operations;

/// <summary>Passes each complete line on.</summary>
internal sealed class LineWriter(Action<string> write) : TextWriter
{
    private readonly StringBuilder _line = new();

    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value)
    {
        if (value != '\n')
        {
            _line.Append(value);
            return;
        }
        write(_line.ToString());
        _line.Clear();
    }
}
