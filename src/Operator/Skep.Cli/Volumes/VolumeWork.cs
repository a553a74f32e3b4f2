using System.Text.Json.Nodes;
using Skep.Cli.Deploy;
using Skep.Cli.Projects;
using Skep.Client;
using Skep.Images;
using Skep.Volumes;
using Skep.Volumes.Moving;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Cli.Volumes;

/// <summary>One run of a command that works on data: its cluster, its program, and what came of it.</summary>
internal sealed class VolumeWork
{
    private readonly string? _host;
    private readonly StoreService _store;
    private VolumeProgram? _program;

    /// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
    public VolumeWork(DockerApi api, string? host, TimeSpan timeout, TextWriter output)
    {
        var printer = new PlanPrinter(output);
        (_host, _store) = (host, new(api, host, printer.Report));
        Context = new(ProjectContext.Of(api, _store, printer), host, cancellation => SavingProgramAsync(cancellation)) { Timeout = timeout };
    }

    public VolumeContext Context { get; }

    public DockerApi Api => Context.Api;

    /// <summary>The program's image, if the user has given one.</summary>
    public string? Image { get; init; }

    public required string Socket { get; init; }

    public bool IsAgreed { get; init; }

    public bool IsDryRun { get; init; }

    public bool IsJson { get; init; }

    public JsonArray Results { get; } = [];

    /// <summary>With any, the command fails at its end.</summary>
    public List<string> Faults { get; } = [];

    public void Say(string line) => Context.Report(line);

    public void SayNotes(MovePlan plan) => plan.Notes.ToList().ForEach(note => Say($"note: {note}"));

    /// <summary>A context whose helpers run this program.</summary>
    public VolumeContext ContextWith(VolumeProgram program) =>
        new(Context.Deploy, _host, _ => Task.FromResult(program)) { Timeout = Context.Timeout };

    /// <summary>Asks for confirmation. In a dry run, records the plans as the results instead, and returns false.</summary>
    public bool Proceed(IEnumerable<MovePlan> plans, bool asks = true)
    {
        if (IsDryRun)
        {
            foreach (var plan in plans)
                Record([], plan);
            return false;
        }
        if (asks && !IsAgreed)
            Agreement.Ask();
        return true;
    }

    /// <summary>Tells a result, for people and for programs.</summary>
    public void Done(string line, JsonObject result, MovePlan? plan = null)
    {
        Say(line);
        Record(result, plan);
    }

    public void Record(JsonObject result, MovePlan? plan = null)
    {
        if (plan is not null)
            (result["volumes"], result["node"]) = (new JsonArray([.. plan.Volumes.Select(volume => (JsonNode)volume.Source)]), plan.To.Description.Hostname);
        Results.Add((JsonNode)result);
    }

    /// <summary>One that fails must not keep the others from being done.</summary>
    /// <param name="nameOf">Names an item in its fault.</param>
    public async Task EachAsync<T>(IEnumerable<T> all, Func<T, Task> work, Func<T, string>? nameOf = null)
    {
        foreach (var one in all)
        {
            try
            {
                await work(one);
            }
            catch (CommandException e)
            {
                e.Details.ToList().ForEach(line => Say($"    {line}"));
                Faults.Add(nameOf is null ? e.Message : $"{nameOf(one)}: {e.Message}");
            }
        }
    }

    /// <summary>The program for work with restic, whose storage may have a certificate of a private CA.</summary>
    /// <param name="isNewStorage">Whether the CAs that were given for the former storage no longer count.</param>
    public async Task<VolumeProgram> SavingProgramAsync(CancellationToken cancellation, bool isNewStorage = false)
    {
        var remembered = isNewStorage ? null : await new SchedulerService(Api).TrustedCertificatesAsync(cancellation);
        return await ProgramAsync(cancellation) with { TrustedCertificates = CertificateBundle.Merge(remembered, TrustedAuthorities.Read()) };
    }

    /// <summary>The helpers' program. Finding it may start the built-in registry, which a dry run only announces.</summary>
    public async Task<VolumeProgram> ProgramAsync(CancellationToken cancellation)
    {
        if (_program is not null)
            return _program;
        var image = await _store.EnsureImageAsync(Image, cancellation, IsDryRun);
        return _program = new(image.Name, image.Credentials) { Socket = Socket };
    }
}
