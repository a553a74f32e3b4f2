using System.CommandLine;
using System.Runtime.InteropServices;
using Skep.Client;
using Skep.Stacks;

namespace Skep.Cli.Images;

/// <summary>skep monitor image and skep volume image: both write the system image.</summary>
internal static class SystemImageCommand
{
    public const string ImageOption = "An image to run in place of Skep's system image. All nodes must have it or be able to pull it";

    /// <param name="parent">The command that this one belongs to.</param>
    public static Command Create(string parent) => new Command("image", $"""
        Write Skep's system image for this machine's architecture to standard output, to load it on a node or push it to
        your own registry.

        Example: skep {parent} image | docker load
        """).Does(async (_, cancellation) =>
    {
        if (!Console.IsOutputRedirected)
            throw new CommandException($"cannot write an image to a terminal. Use a pipe: skep {parent} image | docker load");
        var architecture = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "arm64" : "amd64";
        var archive = SystemImage.Find().For(architecture) ?? throw new CommandException(SystemImage.Missing(architecture));
        await using var input = File.OpenRead(archive.Path);
        await using var output = Console.OpenStandardOutput();
        await input.CopyToAsync(output, cancellation);
    });
}
