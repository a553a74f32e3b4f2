using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Doctor;
using Skep.Images;

namespace Skep.Operations.Clusters;

/// <param name="Repairs">The outcome of each repair, as text.</param>
public sealed record DoctorResult(Examination Seen, IReadOnlyList<Finding> Findings, IReadOnlyList<string> Repairs)
{
    public bool HasProblems => Findings.Any(finding => finding.Severity == Severity.Problem);
}

/// <summary>Checks a cluster and its hosts, and on request makes the repairs that cause no disruption.</summary>
public static class DoctorOperation
{
    /// <param name="file">The cluster file; null to check only the managers' API.</param>
    public static async Task<DoctorResult> RunAsync(OperationContext context, string? file, bool repairs,
        CancellationToken cancellation)
    {
        using var hosts = file is null ? null : await ClusterHosts.OpenAsync(context, ClusterFile.Open(file), file, cancellation);
        using var unused = hosts is null ? context.OpenSsh(context.Ssh) : null;
        using var doctor = new ClusterDoctor(hosts?.Spec, hosts?.Ssh ?? unused!, context.Connect)
        {
            LostMachines = hosts?.Machines?.Lost ?? new Dictionary<string, string>(),
            Guard = DataGuards.Create(hosts?.Ssh),
        };
        var seen = await ExamineAsync(doctor, cancellation);
        var outcomes = repairs ? await RepairAsync(context, doctor, Checks.Run(seen), cancellation) : [];
        if (outcomes.Count > 0)
            seen = await ExamineAsync(doctor, cancellation);
        return new(seen, [.. Checks.Run(seen)], outcomes);
    }

    private static async Task<Examination> ExamineAsync(ClusterDoctor doctor, CancellationToken cancellation)
    {
        var seen = await doctor.ExamineAsync(cancellation);
        if (seen.Cluster?.Services.Any(service => service.Spec.Name == StoreService.FullName) != true)
            return seen;
        string? error;
        try
        {
            seen = seen with { Registry = await RegistryInventory.ReadAsync(doctor.Api!, cancellation) };
            error = seen.Registry.Error;
        }
        catch (CommandException e)
        {
            error = e.Message;
        }
        return error is null
            ? seen
            : seen with { Unseen = [.. seen.Unseen, $"the copies in the built-in registry: {error.TrimEnd('.')}"] };
    }

    /// <summary>Makes the repairs, and returns what came of each.</summary>
    private static async Task<List<string>> RepairAsync(
        OperationContext context, ClusterDoctor doctor, IEnumerable<Finding> findings, CancellationToken cancellation)
    {
        var results = new List<string>();
        foreach (var finding in findings.Where(finding => finding.Repair is not null))
        {
            string result;
            try
            {
                await doctor.RepairAsync(finding.Repair!, cancellation);
                result = $"{finding.Where}: repaired: {finding.Problem}";
            }
            catch (CommandException e)
            {
                result = $"{finding.Where}: could not be repaired: {e.Message}";
            }
            context.Errors.WriteLine(result);
            results.Add(result);
        }
        return results;
    }
}
