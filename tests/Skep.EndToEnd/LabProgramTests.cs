using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep lab starts skep-lab, which lies beside it.</summary>
public sealed class LabProgramTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Help_errors_and_completion_are_those_of_a_subcommand()
    {
        var help = (await SkepTool.Run("-H", "unix:///nowhere", "lab", "swarm2k", "--help")).Out;
        Assert.StartsWith("Usage:  skep lab swarm2k ", help, StringComparison.Ordinal);
        Assert.Equal(help, (await Command.Run($"{SkepTool.Program}-lab", ["swarm2k", "--help"], s_limit)).Out);

        var mistake = await SkepTool.Try("lab", "swarm2x");
        Assert.Equal(1, mistake.ExitCode);
        Assert.Contains("Did you mean 'skep lab swarm2k'?", mistake.Err, StringComparison.Ordinal);

        Assert.Contains("agents", (await SkepTool.Run("[suggest:9]", "skep lab ")).Lines);
    }

    [Fact]
    public async Task The_skep_of_the_system_image_has_no_lab_and_says_so()
    {
        var folder = Directory.CreateTempSubdirectory("skep-image-");
        try
        {
            var unpack = $"{SkepTool.Program} monitor image | tar -xO program.tar.gz | tar -xzC {folder.FullName}";
            (await Command.Run("sh", ["-c", unpack], s_limit)).OrFail();
            var skep = Assert.Single(Directory.GetFiles($"{folder.FullName}/usr/bin"));

            var refusal = await Command.Run(skep, ["lab", "agents", "--help"], s_limit);
            Assert.Equal(1, refusal.ExitCode);
            Assert.Contains("skep-lab is missing", refusal.Err, StringComparison.Ordinal);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
