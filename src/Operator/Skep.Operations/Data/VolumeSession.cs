using Skep.Client;
using Skep.Images;
using Skep.Operations.Deploy;
using Skep.Operations.Projects;
using Skep.Planning;
using Skep.Stacks.Engine;
using Skep.Volumes;
using Skep.Volumes.Moving;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Operations.Data;

/// <summary>The options that all volume operations share.</summary>
public sealed record VolumeSettings
{
    /// <summary>That of the helpers; null for the system image.</summary>
    public string? Image { get; init; }

    /// <summary>The Docker socket on the nodes.</summary>
    public string Socket { get; init; } = VolumeProgram.UsualSocket;

    /// <inheritdoc cref="VolumeContext.Timeout"/>
    public TimeSpan Timeout { get; init; } = DeployOptions.DefaultTimeout;

    public bool IsDryRun { get; init; }

    /// <summary>False where nobody has asked for helpers. Without the built-in registry, they then need the nodes' own image.</summary>
    public bool StartsRegistry { get; init; } = true;
}

/// <summary>One run of a volume operation: its cluster, its helpers' program, and its results.</summary>
public sealed class VolumeSession
{
    private readonly VolumeSettings _settings;
    private readonly List<VolumeResult> _results = [];
    private readonly List<string> _failures = [];
    private VolumeProgram? _program;

    public VolumeSession(OperationContext operation, DockerApi api, VolumeSettings settings)
    {
        (Operation, _settings) = (operation, settings);
        var deploy = ProjectContext.Of(operation, api, new PlanPrinter(operation));
        Context = new(deploy, operation.Host, cancellation => ResticProgramAsync(cancellation)) { Timeout = settings.Timeout };
    }

    public VolumeContext Context { get; }

    public IReadOnlyList<VolumeResult> Results => _results;

    internal OperationContext Operation { get; }

    internal DockerApi Api => Context.Api;

    internal bool IsDryRun => _settings.IsDryRun;

    internal bool HasFailed => _failures.Count > 0;

    /// <returns>Null if the user may not start helpers.</returns>
    internal static async Task<IVolumeAccess?> AccessAsync(
        OperationContext operation, DockerApi api, DeployOptions options, CancellationToken cancellation)
    {
        var settings = new VolumeSettings { StartsRegistry = false, IsDryRun = options.IsDryRun, Timeout = options.Timeout };
        return await api.PermitAsync(cancellation) == Docker.Access.Permit.All
            ? new VolumeAccess(new VolumeSession(operation, api, settings).Context)
            : null;
    }

    /// <summary>Helpers have a node's Docker socket and the storage's credentials, so only admins start them.</summary>
    /// <param name="isForProjects">Whether the operation has another way for deployers and namespaces.</param>
    /// <returns>Whether the user may start helpers.</returns>
    /// <exception cref="CommandException">The user's role cannot run the operation.</exception>
    public async Task<bool> CheckRoleAsync(bool isForProjects, CancellationToken cancellation)
    {
        var permit = await Api.PermitAsync(cancellation);
        if (permit.IsConfined ? isForProjects : permit.Role == Docker.Access.Role.Admin || IsDryRun)
            return permit == Docker.Access.Permit.All;
        throw new CommandException($"only an admin of the whole cluster can run this command, and your role is {permit}. "
            + "For a project's volumes and their last backups: skep status PROJECT");
    }

    /// <summary>Starts the services that an interrupted operation has left stopped. A dry run does not.</summary>
    /// <param name="subjects">The volumes and projects that this operation names; empty for all.</param>
    public Task ResumeInterruptedAsync(IReadOnlyCollection<string> subjects, CancellationToken cancellation) =>
        EachAsync<PauseRecovery>(IsDryRun ? [] : [new(Context)], recovery => recovery.RunForAsync(subjects, cancellation));

    /// <summary>The operation goes on, and fails at its end.</summary>
    public void Fail(string reason) => _failures.Add(reason);

    public void ThrowIfFailed()
    {
        if (_failures.Count > 0)
            throw _failures is [var only]
                ? new(only)
                : new CommandException($"{_failures.Count} volume operations failed") { Details = _failures };
    }

    internal void Report(string line) => Context.Report(line);

    internal void ReportNotes(MovePlan plan)
    {
        foreach (var note in plan.Notes)
            Report($"note: {note}");
    }

    internal void Record(VolumeResult result) => _results.Add(result);

    /// <summary>A context whose helpers run this program.</summary>
    internal VolumeContext ContextWith(VolumeProgram program) =>
        new(Context.Deploy, Operation.Host, _ => Task.FromResult(program)) { Timeout = Context.Timeout };

    /// <summary>Asks for confirmation. In a dry run, records the plans as the results instead, and returns false.</summary>
    internal bool Proceed(IEnumerable<MovePlan> plans, bool asks = true)
    {
        if (IsDryRun)
            _results.AddRange(plans.Select(plan => new VolumeResult.Planned(plan)));
        return Operation.Proceed(IsDryRun, asks);
    }

    /// <summary>One that fails must not keep the others from being done.</summary>
    /// <param name="nameOf">Names an item in its failure.</param>
    internal async Task EachAsync<T>(IEnumerable<T> all, Func<T, Task> work, Func<T, string>? nameOf = null)
    {
        foreach (var one in all)
        {
            try
            {
                await work(one);
            }
            catch (CommandException e)
            {
                foreach (var line in e.Details)
                    Report($"    {line}");
                Fail(nameOf is null ? e.Message : $"{nameOf(one)}: {e.Message}");
            }
        }
    }

    /// <summary>The helpers' program. Finding it may start the built-in registry, which a dry run only announces.</summary>
    internal async Task<VolumeProgram> ProgramAsync(CancellationToken cancellation)
    {
        if (_program is not null)
            return _program;
        var store = new StoreService(Api, Operation.Host, _settings.StartsRegistry ? Report : _ => { });
        var onlyNames = IsDryRun || (!_settings.StartsRegistry && await store.FindProgramAsync(cancellation) is null);
        var image = await store.EnsureImageAsync(_settings.Image, cancellation, onlyNames);
        return _program = new(image.Name, image.Credentials) { Socket = _settings.Socket };
    }

    /// <summary>The program for work with restic, whose storage may have a certificate of a private CA.</summary>
    /// <param name="isNewStorage">Whether the CAs that were given for the former storage no longer count.</param>
    internal async Task<VolumeProgram> ResticProgramAsync(CancellationToken cancellation, bool isNewStorage = false)
    {
        var remembered = isNewStorage ? null : await new SchedulerService(Api).TrustedCertificatesAsync(cancellation);
        var program = await ProgramAsync(cancellation);
        return program with { TrustedCertificates = CertificateBundle.Merge(remembered, TrustedAuthorities.Read(Operation)) };
    }

    /// <summary>Starts the server of a storage on a node.</summary>
    /// <returns>Null for other kinds of storage.</returns>
    internal async Task<DeployPlan?> PrepareStorageAsync(VolumeProgram program, BackupStorage? storage,
        CancellationToken cancellation) =>
        storage is not null && await StorageChoice.NodeAsync(Api, storage.Address, cancellation) is { } node
            ? await NodeStorage.UpAsync(Api, program, node, storage, IsDryRun, Report, cancellation)
            : null;
}
