using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;
using Skep.Volumes.Helpers;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Simulation.Deployments.Files;

/// <summary>A bug in how a database gets from a single file into a folder. This base class injects none.</summary>
internal class FileMutant : VolumeMutant
{
    public static IReadOnlyDictionary<string, Func<Mutant>> Kinds { get; } = new Dictionary<string, Func<Mutant>>
    {
        ["AcceptsDatabaseFiles"] = () => new Loses { AcceptsNewFiles = true },
        ["HidesJournalWarnings"] = () => new Loses { HidesWarnings = true },
        ["HidesJournals"] = () => new Loses { Change = (request, _) => request is FindFiles find ? find with { ServiceId = "" } : request },
        ["SkipsJournals"] = () => new Loses { Change = (request, _) => request is SaveJournals ? new ClearStaging() : request },
        [nameof(FreezesLate)] = () => new FreezesLate(),
        ["LeavesTheFileMountable"] = () => new Loses
        {
            Change = (request, journals) =>
            {
                if (request is DeliverFile)
                    journals.Retired.Clear();
                return request;
            },
        },
        ["DeliversTwice"] = () => new Loses
        {
            Change = (request, journals) =>
            {
                journals.Delivered.Clear();
                return request;
            },
        },
        [nameof(ForgetsHealthyTasks)] = () => new ForgetsHealthyTasks(),
    };

    public SimulatedJournals Journals { get; set; } = null!;

    /// <summary>Whether the translation takes every file for a deployed one.</summary>
    public bool AcceptsNewFiles { get; init; }

    public bool HidesWarnings { get; init; }

    public override Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next) =>
        Journals.AskAsync(request, next);

    private sealed class Loses : FileMutant
    {
        public Func<HelperRequest, SimulatedJournals, HelperRequest> Change { get; init; } = (request, _) => request;

        public override string Breaks => Invariant.CurrentWrites;

        public override Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next) =>
            base.AskAsync(Change(request, Journals), next);
    }

    /// <summary>The application goes on while its journal is copied.</summary>
    private sealed class FreezesLate : FileMutant
    {
        public override string Breaks => Invariant.CurrentWrites;

        public override async Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next)
        {
            if (request is RetireFiles retire)
                await base.AskAsync(new Freeze(retire.Volumes), next);
            return await base.AskAsync(request is Freeze ? new Freeze([]) : request, next);
        }
    }

    /// <summary>No failed task seems to have been healthy.</summary>
    private sealed class ForgetsHealthyTasks : FileMutant
    {
        public override string Breaks => Invariant.NoFlag;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next)
        {
            var response = await next(request);
            return response with { Body = response.Body.Replace("\"started\"", "\"starting\"", StringComparison.Ordinal) };
        }
    }
}
