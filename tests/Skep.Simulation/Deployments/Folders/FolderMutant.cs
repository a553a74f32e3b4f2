using System.Text.RegularExpressions;
using Skep.Docker.Access;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;
using Skep.Volumes.Helpers;

namespace Skep.Simulation.Deployments.Folders;

/// <summary>A bug in the backups of host folders. This base class injects none.</summary>
internal class FolderMutant : VolumeMutant
{
    public static IReadOnlyDictionary<string, Func<Mutant>> Kinds { get; } = new Dictionary<string, Func<Mutant>>
    {
        ["FollowsLinks"] = () => new SkipsCheck(FolderState.Link),
        ["IgnoresNestedMounts"] = () => new SkipsCheck(FolderState.Mount),
        ["TrustsCheckedPaths"] = () => new SkipsCheck(FolderState.Usable),
        [nameof(HidesSystemFolders)] = () => new HidesSystemFolders(),
        ["HidesOtherProjects"] = () => new OfApi(Invariant.OwnFolders, async (request, next) =>
        {
            var response = await next(request);
            var body = response.Body.Replace("namespace\":\"other\"", "namespace\":\"skep-x\"", StringComparison.Ordinal);
            return response with { Body = body };
        }),
        ["LetsDeployersListFolders"] = () => new OfApi(Invariant.OwnFolders, (request, next) => next(request with { Permit = Permit.All })),
        ["TestsOnLiveFolders"] = () => new OfApi(Invariant.OwnFolders, (request, next) => next(request with
        {
            Body = Regex.Replace(request.Body, @"""Type"":""volume"",""Source"":""skep-volumes_trial-app_skep-folder[^{]*\{[^}]*\}",
                $"\"Type\":\"bind\",\"Source\":\"{FolderFile.Path}\",\"Target\":\"/data\""),
        })),
        ["HidesFolderRecords"] = () => new OfApi(Invariant.CurrentWrites, (request, next) =>
            request.Path == "/configs/create" && request.Body.Contains($"\"{FolderFile.Volume}.volume\"", StringComparison.Ordinal)
                ? Task.FromResult(new ApiResponse(201, """{"ID":"dropped"}"""))
                : next(request)),
        ["HidesUnlistedFolders"] = () => new HidesFolderRecord(file => !file.IsListed),
        ["HidesFoldersOfFormerNames"] = () => new HidesFolderRecord(file => file.ProjectName != FolderFile.Name),
        [nameof(RecoversFormerNames)] = () => new RecoversFormerNames(),
        [nameof(HidesOtherContent)] = () => new HidesOtherContent(),
        [nameof(KeepsNoFolders)] = () => new KeepsNoFolders(),
        [nameof(DeletesFolders)] = () => new DeletesFolders(),
    };

    public FolderUser User { get; set; } = null!;

    /// <summary>A folder in this state passes, whichever folder the helper then gets.</summary>
    private class SkipsCheck(FolderState ignored) : FolderMutant
    {
        private string? _passed;

        public override string Breaks => Invariant.OwnFolders;

        public override async Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next)
        {
            var reply = await next(request);
            if (reply is not FolderReport report)
                return request is HelperRequest.Identify ? _passed ?? reply : reply;
            _passed = report.State == ignored && Concerns(report) ? report.Id : null;
            return _passed is null ? report : report with { State = FolderState.Usable };
        }

        protected virtual bool Concerns(FolderReport report) => true;
    }

    /// <summary>Commands see a system folder under a harmless name.</summary>
    private sealed class HidesSystemFolders() : SkipsCheck(FolderState.Link)
    {
        private const string Alias = "/opt/app";

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next)
        {
            foreach (var host in Cluster.Hosts)
                host.Links[Alias] = FolderSequence.SystemFolder;
            var response = await next(request);
            return response with { Body = response.Body.Replace(FolderSequence.SystemFolder, Alias, StringComparison.Ordinal) };
        }

        protected override bool Concerns(FolderReport report) => report.At == Alias;
    }

    /// <summary>A deployment of such a file does not see the folder's record.</summary>
    private sealed class HidesFolderRecord(Func<FolderFile, bool> applies) : FolderMutant
    {
        public override string Breaks => Invariant.CurrentWrites;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next)
        {
            var response = await next(request);
            return request.Path == "/configs" && applies(User.File)
                ? response with { Body = response.Body.Replace($"{FolderFile.Volume}.volume", "other", StringComparison.Ordinal) }
                : response;
        }
    }

    /// <summary>A recovery does not see that the renamed project saves the same folder.</summary>
    private sealed class RecoversFormerNames : FolderMutant
    {
        public override string Breaks => Invariant.OwnFolders;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next)
        {
            var response = await next(request);
            return User.Command.StartsWith("node recover", StringComparison.Ordinal) && User.File.ProjectName != FolderFile.Name
                ? response with { Body = response.Body.Replace(FolderFile.Path, "/srv/other", StringComparison.Ordinal) }
                : response;
        }
    }

    private sealed class HidesOtherContent : FolderMutant
    {
        public override string Breaks => Invariant.OwnFolders;

        public override async Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next) =>
            await next(request) switch
            {
                DiskReport disk =>
                    disk with { Volumes = [.. disk.Volumes.Select(volume => volume with { Mark = new("", volume.Fingerprint) })] },
                var reply => reply,
            };
    }

    private sealed class KeepsNoFolders : FolderMutant
    {
        public override string Breaks => Invariant.KeptWrites;

        public override Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next) =>
            next(request is HelperRequest.Keep keep ? keep with { Volumes = [.. keep.Volumes.Except([FolderFile.Volume])] } : request);
    }

    private sealed class DeletesFolders : FolderMutant
    {
        public override string Breaks => Invariant.KeptWrites;

        public override Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next)
        {
            var isRemoval = request.Method == "DELETE"
                && Cluster.FindService(request.Path.Split('/')[^1])?.Spec.Annotations.Name == "app_db";
            foreach (var host in isRemoval ? Cluster.Hosts : [])
                host.Volumes.Remove(FolderFile.Path);
            return next(request);
        }
    }

    private sealed class OfApi(string breaks, Func<ApiRequest, Func<ApiRequest, Task<ApiResponse>>, Task<ApiResponse>> send) : FolderMutant
    {
        public override string Breaks => breaks;

        public override Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next) => send(request, next);
    }
}
