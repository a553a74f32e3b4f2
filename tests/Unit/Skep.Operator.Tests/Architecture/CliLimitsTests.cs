using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using Skep.Cli;
using Skep.Operations;
using Xunit;

namespace Skep.UnitTests.Architecture;

/// <summary>Skep.Cli parses and prints. What changes a cluster is in Skep.Operations, where a simulation can run it.</summary>
public sealed partial class CliLimitsTests
{
    [Fact]
    public void The_CLI_does_not_write_to_the_API_use_ssh_or_start_itself() =>
        Assert.DoesNotContain(CallsOf(typeof(SkepCommand)), Forbidden().IsMatch);

    [Theory]
    [InlineData("ObjectClient`2.CreateAsync")]
    [InlineData("SwarmClient.UpdateAsync")]
    [InlineData("SshSettings.Open")]
    public void The_check_sees_such_calls_in_the_library(string call) =>
        Assert.Contains(call, CallsOf(typeof(OperationContext)).Where(found => Forbidden().IsMatch(found)));

    [Fact]
    public void The_library_parses_no_command_line_and_does_not_start_skep()
    {
        Assert.DoesNotContain(typeof(OperationContext).Assembly.GetReferencedAssemblies(), name => name.Name == "System.CommandLine");
        Assert.DoesNotContain("Environment.get_ProcessPath", CallsOf(typeof(OperationContext)));
    }

    /// <summary>The members of other assemblies that a type's assembly uses, as TYPE.MEMBER.</summary>
    private static List<string> CallsOf(Type inAssembly)
    {
        using var file = new PEReader(File.OpenRead(inAssembly.Assembly.Location));
        var reader = file.GetMetadataReader();
        return [.. reader.MemberReferences.Select(reader.GetMemberReference)
            .Select(member => $"{NameOf(member.Parent)}.{reader.GetString(member.Name)}")];

        string NameOf(EntityHandle type)
        {
            if (type.Kind == HandleKind.TypeReference)
                return reader.GetString(reader.GetTypeReference((TypeReferenceHandle)type).Name);
            if (type.Kind != HandleKind.TypeSpecification)
                return "";
            var signature = reader.GetBlobReader(reader.GetTypeSpecification((TypeSpecificationHandle)type).Signature);
            return signature.ReadSignatureTypeCode() == SignatureTypeCode.GenericTypeInstance
                && signature.ReadSignatureTypeCode() == SignatureTypeCode.TypeHandle ? NameOf(signature.ReadTypeHandle()) : "";
        }
    }

    [GeneratedRegex("""
        ^(DockerApi|ObjectClient`2|(Service|Node|Network|Swarm|Image|Volume|Exec|Container)Client)
            \.(?!get_|Read|Get|Find|List|Info|Version|Is|Permit|Namespace|Connect$|Follow|Dispose)
        | ^I?Ssh\. | ^SshSettings\.Open$ | ^OperationContext\.get_OpenSsh$ | ^Environment\.get_ProcessPath$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Forbidden();
}
