using System.CommandLine;
using System.Diagnostics;
using Skep.Client;
using Skep.Monitor;
using Skep.Volumes;

namespace Skep.Cli.Volumes;

/// <summary>The image that saves volumes: this program, with this machine's restic, ssh and trusted authorities.</summary>
internal static class VolumeImage
{
    public const string Name = "skep-volumes";

    public static Command Create() => new Command("image", "Write the image that saves volumes to standard output, for a registry of your own: 'skep volume image | docker load'. It has this skep, and this machine's restic and ssh.").Does(_ =>
    {
        var image = Make();
        using var output = Console.OpenStandardOutput();
        image.WriteTo(output, $"{Name}:{image.Tag}");
    });

    public static ProgramImage Make()
    {
        List<(string Place, string File)> files = [("usr/bin/restic", Find("restic") ?? throw new CommandException("restic is missing on this machine, from where the nodes get it: apt install restic"))];
        if (Find("ssh") is { } ssh)
            files.Add(("usr/bin/ssh", ssh));
        files.AddRange([.. files.SelectMany(program => LibrariesOf(program.File)).Distinct()]);
        if (TrustedAuthorities.Find() is { } authorities)
            files.Add(("etc/ssl/certs/ca-certificates.crt", authorities));
        // ssh works only for a user with a name and a home.
        var users = Path.GetTempFileName();
        try
        {
            File.WriteAllText(users, $"root:x:0:0::{VolumeProgram.Home}:\n");
            return ProgramImage.OfThisProgram([.. files, ("etc/passwd", users)]);
        }
        finally
        {
            File.Delete(users);
        }
    }

    /// <summary>What a program of this machine prints; nothing if there is no such program.</summary>
    public static string OutputOf(string program, params string[] arguments)
    {
        if (Find(program) is not { } path)
            return "";
        using var process = Process.Start(new ProcessStartInfo(path, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        return process.StandardOutput.ReadToEnd();
    }

    private static string? Find(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);

    private static IEnumerable<(string Place, string File)> LibrariesOf(string program) =>
        OutputOf("ldd", program).Split('\n').Select(line => line.Trim().Split(' ')).Where(words => words is [_, "=>", ['/', ..], _]).Select(words => ($"lib/{Path.GetFileName(words[0])}", words[2]));
}
