using Xunit.v3;

namespace Skep.Tests;

/// <summary>Takes a test out of <c>./test</c>, and puts it into a part of <c>./test long</c>.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class LongAttribute(Part part) : Attribute, ITraitAttribute
{
    public Part Part => part;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new("Category", "long"), new("Part", part.ToString().ToLowerInvariant())];
}
