using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Xunit;

namespace Skep.UnitTests.Architecture;

/// <summary>Code that decides does no I/O. The compiled assemblies show it: File and its kin are in System.Runtime.</summary>
public sealed class PurityTests
{
    private static readonly string[] s_assemblies =
    [
        "System.Net.Sockets", "System.Net.Http", "System.Net.NameResolution", "System.IO.FileSystem", "System.IO.Pipes",
        "System.IO.MemoryMappedFiles", "System.Console", "System.Diagnostics.Process", "Microsoft.AspNetCore",
        "Grpc.AspNetCore", "Grpc.Net",
    ];

    private static readonly string[] s_types =
    [
        "System.IO.File", "System.IO.FileInfo", "System.IO.FileStream", "System.IO.FileSystemInfo", "System.IO.Directory",
        "System.IO.DirectoryInfo", "System.IO.RandomAccess", "System.IO.StreamReader", "System.IO.StreamWriter",
        "Microsoft.Win32.SafeHandles.SafeFileHandle",
    ];

    private static readonly string[] s_members = ["System.IO.Path.Exists", "System.IO.Path.GetTempFileName"];

    [Theory]
    [InlineData("Skep.State")]
    [InlineData("Skep.Raft")]
    [InlineData("Skep.Leader")]
    [InlineData("Skep.Compose")]
    [InlineData("Skep.Planning")]
    [InlineData("Skep.Cron")]
    [InlineData("Skep.Replication")]
    [InlineData("Skep.Routes")]
    [InlineData("Skep.View")]
    public void A_pure_project_does_no_io(string project) => Assert.Empty(IoOf(project));

    [Theory]
    [InlineData("Skep.Storage", "System.IO.File")]
    [InlineData("Skep.Storage", "System.IO.Directory")]
    [InlineData("Skep.Client", "System.Net.Sockets")]
    public void Io_is_found_where_there_is_some(string project, string io) => Assert.Contains(io, IoOf(project));

    private static List<string> IoOf(string project)
    {
        using var file = new PEReader(File.OpenRead(Assembly.Load(project).Location));
        var metadata = file.GetMetadataReader();
        string NameOf(TypeReferenceHandle handle)
        {
            var type = metadata.GetTypeReference(handle);
            return $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}";
        }
        var assemblies = metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name));
        var members =
            from member in metadata.MemberReferences.Select(metadata.GetMemberReference)
            where member.Parent.Kind == HandleKind.TypeReference
            select $"{NameOf((TypeReferenceHandle)member.Parent)}.{metadata.GetString(member.Name)}";
        return
        [
            .. assemblies.Where(name => s_assemblies.Any(impure => name.StartsWith(impure, StringComparison.Ordinal))),
            .. metadata.TypeReferences.Select(NameOf).Intersect(s_types),
            .. members.Intersect(s_members),
        ];
    }
}
