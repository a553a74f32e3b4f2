using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Skep.ComposeFiles;

/// <summary>How it went with a project.</summary>
/// <param name="Name">Its folder.</param>
/// <param name="IsRefused">Whether skep deploy said that a cluster cannot run it.</param>
/// <param name="Faults">What is wrong; none: it runs as docker compose would run it, or it is refused as it should be.</param>
/// <param name="Services">How many it has.</param>
/// <param name="Said">What skep deploy printed.</param>
internal sealed partial record Result(string Name, bool IsRefused, IReadOnlyList<string> Faults, int Services, TimeSpan Elapsed, string Said)
{
    /// <summary>Each refusal names file and line, then the place in the project.</summary>
    [GeneratedRegex(@"(?<file>[\w./-]+\.ya?ml):(?<line>\d+): (?<place>\w+(\.[\w-]+)*\.(?<key>[\w-]+)): ")]
    public static partial Regex Refusal();

    public IEnumerable<string> Refusals => Refusal().Matches(Said).Select(refusal => refusal.Groups["place"].Value).Distinct();
}

/// <summary>Deploys one project, looks at it, and removes it.</summary>
internal sealed partial class SampleRun(string manager, IReadOnlyList<string> engines, string path, Claims claims)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(8);

    public async Task<Result> GoAsync(string folder)
    {
        var clock = Stopwatch.StartNew();
        using var sample = await Sample.OpenAsync(folder, path);
        var (project, services) = (sample.Project.Name, sample.Project.Services.Count);
        using var held = await claims.TakeAsync([.. sample.Project.Services.Values.SelectMany(service => (service.Ports ?? []).Select(port => $"port {port.Published}").Append(StandIns.FullName(service.Image!))).Distinct()]);
        await StandIns.MakeAsync(sample, engines);
        foreach (var command in sample.Commands)
            (await DockerAsync([.. Command.Words(command)])).OrFail();
        try
        {
            clock.Restart();
            var said = await Command.Run("sh", ["-c", "cd \"$1\"; shift; exec \"$@\"", "sh", sample.Folder, Lab.Skep, "-H", manager, "deploy", "--yes", "--timeout", "120", .. sample.Options], Limit, environment: sample.Variables);
            var elapsed = clock.Elapsed;
            var refusal = said.Err.Contains("skep: cannot deploy ", StringComparison.Ordinal);
            List<string> faults = refusal ? [.. Unhelpful(said.Err, sample.Folder)]
                : said.ExitCode != 0 ? [said.Err.Trim()]
                : [.. Expectation.Differences(sample, await Seen.ReadAsync(project, engines), said.Out), .. Expectation.PortDifferences(sample, await EngineHttp.ListAsync(manager, "/services")), .. (await DockerAsync("stack", "services", project, "--format", "{{.Name}} {{.Replicas}}")).Lines.Where(line => Broken().IsMatch(line))];
            return new(sample.Name, refusal, faults, services, elapsed, said.Out + said.Err);
        }
        finally
        {
            await RemoveAsync(project);
        }
    }

    /// <summary>Each refusal names file and line, and the line has what is refused.</summary>
    private static IEnumerable<string> Unhelpful(string said, string folder)
    {
        var refusals = Result.Refusal().Matches(said);
        if (refusals.Count == 0)
            yield return $"the refusal names no file and line: {said.Trim()}";
        foreach (Match refusal in refusals)
        {
            var file = Directory.EnumerateFiles(folder, Path.GetFileName(refusal.Groups["file"].Value), SearchOption.AllDirectories).FirstOrDefault();
            var line = file is null ? "" : File.ReadLines(file).ElementAtOrDefault(int.Parse(refusal.Groups["line"].Value, System.Globalization.CultureInfo.InvariantCulture) - 1) ?? "";
            if (!line.Contains($"{refusal.Groups["key"].Value}:", StringComparison.Ordinal))
                yield return $"{refusal.Value}: that line is '{line.Trim()}'";
        }
    }

    private async Task RemoveAsync(string project)
    {
        await DockerAsync("stack", "rm", project);
        await Task.WhenAll(engines.Select(async engine =>
        {
            for (var tries = 0; tries < 100 && (await EngineHttp.ContainersAsync(engine, $"com.docker.stack.namespace={project}", all: true)).Length > 0; tries++)
                await Task.Delay(500);
            Task<CommandResult> VolumeAsync(params string[] arguments) =>
                Command.Run("/usr/bin/docker", ["-H", engine, "volume", .. arguments], TimeSpan.FromSeconds(30));
            foreach (var label in (string[])["com.docker.stack.namespace", "skep.files"])
            {
                foreach (var volume in (await VolumeAsync("ls", "-q", "--filter", $"label={label}={project}")).Lines)
                    await VolumeAsync("rm", volume);
            }
        }));
    }

    private Task<CommandResult> DockerAsync(params string[] arguments) => Command.Run("/usr/bin/docker", ["-H", manager, .. arguments], TimeSpan.FromSeconds(60));

    /// <summary>Fewer tasks run than wanted.</summary>
    [GeneratedRegex(@" 0/[1-9]\d*$")]
    private static partial Regex Broken();
}
