using System.CommandLine;
using Skep.Cli.Images;
using Skep.Client;
using Skep.Stacks.Engine;
using Skep.Volumes;
using Skep.Volumes.Moving;

namespace Skep.Cli.Volumes;

/// <summary>What the commands have in common that stop services for a moment, to do something with their data.</summary>
/// <param name="host">The cluster's API.</param>
internal sealed class VolumeOptions(Option<string?> host)
{
    private readonly Option<string?> _image = Image();
    private readonly Option<bool> _json = CommonOptions.Json();
    private readonly Option<bool> _yes = CommonOptions.Yes();
    private readonly Option<bool> _dryRun = CommonOptions.DryRun();

    /// <summary>For commands that need it.</summary>
    public Option<string> Socket { get; } = new("--docker-socket") { Description = "Path of the Docker socket on the nodes", DefaultValueFactory = _ => VolumeProgram.UsualSocket };

    public Option<int> Timeout { get; } =
        CommonOptions.Seconds("--timeout", "How long to wait for a service to stop or start", 300);

    /// <summary>Whether the command changes nothing. Its stdout then has only its result.</summary>
    public bool IsReadOnly { get; init; }

    public static Option<string?> Project(string description) => new("--project", "-p") { Description = description, HelpName = "name" };

    public static Option<string?> Image() => new("--image") { Description = SystemImageCommand.ImageOption };

    /// <summary>Gives a command these options and its work. Services that an earlier command left stopped when it was cut off are started first.</summary>
    public Command Does(Command command, Func<ParseResult, VolumeWork, CancellationToken, Task> action)
    {
        foreach (var option in IsReadOnly ? [_image, _json] : (Option[])[_image, Timeout, _json, _dryRun, _yes])
            command.Add(option);
        return command.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var work = new VolumeWork(api, arguments.GetValue(host),
                IsReadOnly ? DeployOptions.DefaultTimeout : TimeSpan.FromSeconds(arguments.GetValue(Timeout)),
                CommonOptions.TextOutput(IsReadOnly || arguments.GetValue(_json)))
            {
                Image = arguments.GetValue(_image),
                Socket = arguments.GetValue(Socket) ?? VolumeProgram.UsualSocket,
                IsAgreed = arguments.GetValue(_yes),
                IsDryRun = arguments.GetValue(_dryRun),
                IsJson = arguments.GetValue(_json),
            };
            // Resuming an interrupted operation changes services.
            if (!work.IsDryRun && !IsReadOnly)
                await work.EachAsync([new PauseRecovery(work.Context)], recovery => recovery.RunAsync(volumes: null, cancellation));
            await action(arguments, work, cancellation);
            if (work.IsDryRun)
                Confirmation.ReportDryRun();
            if (arguments.GetValue(_json))
                Console.WriteLine(work.Results.ToJsonString());
            if (work.Faults.Count > 0)
                throw work.Faults is [var fault] ? new CommandException(fault) : new CommandException($"{work.Faults.Count} of them failed") { Details = work.Faults };
        });
    }
}
