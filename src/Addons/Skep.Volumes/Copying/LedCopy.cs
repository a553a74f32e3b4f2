using Skep.Volumes.Files;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Copying;

/// <summary>The program where a copy comes to be.</summary>
internal sealed class LedCopy(CopyTarget target, Stream leader) : LedProgram(leader)
{
    /// <summary>Which volumes have other data here, which would be lost?</summary>
    public const string Others = "others";

    public const string Pass = "pass";

    /// <summary>A pass while nobody changes the data.</summary>
    public const string LastPass = "last";

    /// <summary>From now on the copy is here, or there.</summary>
    public const string IsCopy = "copy";
    public const string IsOriginal = "original";

    protected override string Do(string task)
    {
        switch (task)
        {
            case Others:
                return string.Join(' ', Disk.Names(HelperPrograms.Root).Where(volume => Disk.Names(HelperPrograms.Root + volume).Count > 0 && !CopyMark.Has(HelperPrograms.Root + volume)));
            case Pass or LastPass:
                CopyMark.Set(HelperPrograms.Root, isCopy: true);
                var result = target.Pass(task == LastPass, Tell);
                return string.Create(CultureInfo.InvariantCulture, $"{result.Files} {result.Size} {result.Sent}");
            default:
                CopyMark.Set(HelperPrograms.Root, task == IsCopy);
                return "";
        }
    }
}
