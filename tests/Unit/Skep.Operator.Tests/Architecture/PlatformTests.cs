using System.Reflection;
using System.Runtime.Versioning;
using Xunit;

namespace Skep.UnitTests.Architecture;

/// <summary>The platform analyzer knows only what attributes tell it.</summary>
public sealed class PlatformTests
{
    private const BindingFlags All = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance | BindingFlags.DeclaredOnly;

    [Fact]
    public void Native_calls_of_the_client_are_portable_or_marked_as_linux_only()
    {
        var assemblies = Directory.GetFiles(AppContext.BaseDirectory, "Skep.*.dll").Append(typeof(Skep.Cli.SkepCommand).Assembly.Location)
            .Select(Assembly.LoadFrom)
            .Where(assembly => assembly.GetCustomAttributes<SupportedOSPlatformAttribute>().Any(platform => platform.PlatformName == "macos"))
            .ToList();
        Assert.Contains(typeof(Skep.Cli.SkepCommand).Assembly, assemblies);
        var calls =
            from type in assemblies.SelectMany(assembly => assembly.GetTypes())
            where !IsLinuxOnly(type)
            from method in type.GetMethods(All)
            where method.Attributes.HasFlag(MethodAttributes.PinvokeImpl)
            // LibraryImport may call a generated <NAME>g____PInvoke.
            select method.Name.TrimStart('<').Split('>')[0];
        Assert.Equal(["Close", "Fsync", "Open", "getrlimit", "setrlimit"], calls.Distinct().Order(StringComparer.Ordinal));
    }

    /// <summary>It is marked itself, or only Linux can create it.</summary>
    private static bool IsLinuxOnly(Type? type) => type is not null
        && (IsMarked(type) || (type.GetConstructors() is [var only] && IsMarked(only)) || IsLinuxOnly(type.DeclaringType));

    private static bool IsMarked(MemberInfo member) => member.GetCustomAttributes<SupportedOSPlatformAttribute>().ToList() is [{ PlatformName: "linux" }];
}
