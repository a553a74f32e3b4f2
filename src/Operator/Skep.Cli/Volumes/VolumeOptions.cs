using System.CommandLine;
using System.CommandLine.Parsing;
using Skep.Cli.Images;
using Skep.Operations.Data;
using Skep.Stacks.Engine;
using Skep.Volumes;

namespace Skep.Cli.Volumes;

/// <summary>What the commands have in common that stop services for a moment, to do something with their data.</summary>
internal sealed class VolumeOptions
{
    private readonly Option<string?> _image = Image();
    private readonly Option<bool> _json = CommonOptions.Json();
    private readonly Option<bool> _yes = CommonOptions.Yes();
    private readonly Option<bool> _dryRun = CommonOptions.DryRun();

    public Option<string> Socket { get; } = new("--docker-socket") { Description = "Path of the Docker socket on the nodes", DefaultValueFactory = _ => VolumeProgram.UsualSocket };

    /// <summary>For the leader's background job.</summary>
    public Option<bool> Background { get; } = new("--background") { Hidden = true };

    public Option<int> Timeout { get; } =
        CommonOptions.Seconds("--timeout", "How long to wait for a service to stop or start", 300);

    /// <summary>Whether the command changes nothing. Its stdout then has only its result.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Whether deployers and namespaces may run the command.</summary>
    public bool IsForProjects { get; init; }

    public static Option<string?> Project(string description) => new("--project", "-p") { Description = description, HelpName = "name" };

    public static Option<string?> Image() => new("--image") { Description = SystemImageCommand.ImageOption };

    public Command AddTo(Command command)
    {
        foreach (var option in IsReadOnly ? [_image, _json] : (Option[])[_image, Socket, Timeout, _json, _dryRun, _yes])
            command.Add(option);
        return command;
    }

    public VolumeSettings Of(ParseResult arguments) => new()
    {
        Image = arguments.GetValue(_image),
        Socket = arguments.GetValue(Socket) ?? VolumeProgram.UsualSocket,
        Timeout = IsReadOnly ? DeployOptions.DefaultTimeout : TimeSpan.FromSeconds(arguments.GetValue(Timeout)),
        StartsRegistry = !arguments.GetValue(Background),
        IsDryRun = arguments.IsDryRun(),
    };

    /// <summary>Gives a command these options and its operation. One that is read-only prints its own result.</summary>
    public Command Does(Command command, Func<ParseResult, VolumeSession, CancellationToken, Task> operation) =>
        AddTo(command).Does(async (arguments, cancellation) =>
        {
            var context = arguments.Context(isStdoutTaken: IsReadOnly);
            using var api = context.Connect();
            var session = new VolumeSession(context, api, Of(arguments));
            if (await session.CheckRoleAsync(IsForProjects, cancellation) && !IsReadOnly)
                await session.ResumeInterruptedAsync(SubjectsOf(arguments), cancellation);
            await operation(arguments, session, cancellation);
            if (!IsReadOnly)
                arguments.Finish(() => Json.Array(session.Results.Select(VolumeJson.Of)));
            session.ThrowIfFailed();
        });

    /// <summary>The volumes and the project that a command line names.</summary>
    private static List<string> SubjectsOf(ParseResult arguments) =>
    [
        .. arguments.CommandResult.Children
            .Where(result => result is ArgumentResult { Argument.Name: "VOLUME" } or OptionResult { Option.Name: "--project" })
            .SelectMany(result => result.Tokens, (_, token) => token.Value),
    ];
}
