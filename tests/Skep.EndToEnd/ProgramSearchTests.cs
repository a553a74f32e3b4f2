using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Which of several programs of one name skep starts.</summary>
public sealed class ProgramSearchTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("skep-search-");

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public async Task PATH_comes_before_the_folder_of_skep_and_the_current_folder_never_counts()
    {
        var (path, beside, current) = (PlantSsh("path"), PlantSsh("beside"), PlantSsh("current"));
        File.Copy(SkepTool.Program, $"{beside}/skep");
        var unusable = _root.CreateSubdirectory("unusable").FullName;
        await File.WriteAllTextAsync($"{unusable}/ssh", "not executable", TestContext.Current.CancellationToken);
        var broken = _root.CreateSubdirectory("broken").FullName;
        File.CreateSymbolicLink($"{broken}/ssh", "nowhere");

        Assert.Equal(["path"], await StartedAsync());
        File.Delete($"{path}/ssh");
        Assert.Equal(["beside"], await StartedAsync());
        File.Delete($"{beside}/ssh");
        Assert.Empty(await StartedAsync());

        async Task<IEnumerable<string>> StartedAsync()
        {
            await File.WriteAllTextAsync(Log, "");
            string[] command = ["-C", current, $"PATH={unusable}:{broken}:{path}:", $"{beside}/skep", "-H", "ssh://127.0.0.1:1", "status"];
            Assert.NotEqual(0, (await Command.Run("env", command, TimeSpan.FromMinutes(1))).ExitCode);
            return (await File.ReadAllLinesAsync(Log)).Distinct();
        }
    }

    private string Log => $"{_root.FullName}/started";

    /// <returns>A new folder with an ssh that logs the folder's name, and fails.</returns>
    private string PlantSsh(string name)
    {
        var folder = _root.CreateSubdirectory(name).FullName;
        File.WriteAllText($"{folder}/ssh", $"#!/bin/sh\necho {name} >>{Log}\nexit 255\n");
        File.SetUnixFileMode($"{folder}/ssh", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return folder;
    }
}
