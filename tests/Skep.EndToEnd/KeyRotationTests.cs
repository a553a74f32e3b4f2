using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep cluster rotate-keys on whole machines.</summary>
[Long(Part.Rotation)]
public sealed class KeyRotationTests
{
    [Theory]
    [InlineData("mesh")]
    [InlineData("engines")]
    [InlineData("stock")]
    public Task Former_keys_are_refused_after_an_interrupted_rotation_is_repeated(string mode) =>
        LabScript.RunAsync("rotation", minutes: 20, mode);
}
