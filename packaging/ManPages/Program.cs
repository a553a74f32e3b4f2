using System.CommandLine;
using Skep.Cli;
using Skep.Cli.Release020;
using Skep.Lab;
using Skep.ManPages;

// Skep.ManPages FOLDER writes the manual pages of skepd, skep and each of skep's commands. They are made from what --help says.
// Skep.ManPages --markdown FILE writes the same texts as the CLI reference of the manual.
if (args is ["--markdown", var file])
{
    File.WriteAllText(file, CliReference.ToMarkdown());
    return 0;
}
if (args is not [var folder] || folder.StartsWith('-'))
{
    Console.Error.WriteLine("usage: Skep.ManPages FOLDER | --markdown FILE");
    return 2;
}
Directory.CreateDirectory(folder);

Write(new ManPage(SkepdHelp.Command(), "skepd", 8, ["skep(1)", "dockerd(8)"]), """
    .SH SIGNALS
    On SIGHUP, skepd reads its settings again. A new log level and new TLS files hold at once, other settings after a restart.
    SIGTERM ends it.
    .SH FILES
    .TP
    .I /etc/skep/skepd.json
    The settings, unless \-\-config names another file.
    .TP
    .I /etc/default/skepd
    Environment variables of the skepd that systemd starts.
    .TP
    .I /var/lib/skep
    All state of this manager, with its keys.
    .TP
    .I /run/skep.sock
    The Docker API.

    """);
WriteWithCommands(SkepCommand.Create(LabCommand.Create()), "skep", ["skepd(8)", "docker(1)"]);
return 0;

void WriteWithCommands(Command command, string call, string[] seeAlso)
{
    var page = new ManPage(command, call, 1, seeAlso);
    // The page of an old spelling includes that of the current one.
    if (command is OldSpelling old)
        File.WriteAllText(Path.Combine(folder, $"{page.Name}.1"), $".so man1/{old.Current.Replace(' ', '-')}.1\n");
    else
        Write(page);
    foreach (var sub in command.Subcommands)
        WriteWithCommands(sub, $"{call} {sub.Name}", [$"{page.Name}(1)", "skepd(8)"]);
}

void Write(ManPage page, string moreSections = "") => File.WriteAllText(Path.Combine(folder, $"{page.Name}.{page.Section}"), page.ToRoff(moreSections));
