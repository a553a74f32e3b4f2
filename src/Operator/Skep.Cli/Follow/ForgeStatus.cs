using System.Text;
using System.Text.Json.Nodes;
using static Skep.Wire.FollowedRepository;

namespace Skep.Cli.Follow;

/// <summary>Sets the status of a commit at its forge. Reasons stay in the cluster, because the repository may be public.</summary>
internal static class ForgeStatus
{
    public static readonly string[] Kinds = ["github", "gitlab", "gitea"];

    /// <returns>Why the forge was not told; null if it was, or if there is none.</returns>
    public static async Task<string?> TellAsync(FollowSettings settings, string commit, string state, CancellationToken cancellation)
    {
        if (settings is not { Forge: { } forge, Token: { } token })
            return null;
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false }) { Timeout = TimeSpan.FromSeconds(10), MaxResponseContentBufferSize = 1 << 20 };
        http.DefaultRequestHeaders.Authorization = new("Bearer", token.Split(':')[^1]);
        http.DefaultRequestHeaders.UserAgent.ParseAdd("skep");
        var status = new JsonObject { ["state"] = state switch { Deploying => "pending", Deployed => "success", _ => forge == "gitlab" ? "failed" : "failure" }, ["context"] = "skep", ["description"] = state };
        try
        {
            using var body = new StringContent(status.ToJsonString(), Encoding.UTF8, "application/json");
            using var answer = await http.PostAsync(AddressOf(forge, new Uri(settings.Url), commit), body, cancellation);
            return answer.IsSuccessStatusCode ? null
                : $"the Git host rejected the commit status (HTTP {(int)answer.StatusCode})";
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return "the commit status could not be sent to the Git host";
        }
    }

    internal static Uri AddressOf(string forge, Uri repository, string commit)
    {
        var path = FollowSettings.WithoutGit(repository.AbsolutePath).TrimStart('/');
        return new(repository, forge switch
        {
            "gitlab" => $"/api/v4/projects/{Uri.EscapeDataString(path)}",
            "gitea" => $"/api/v1/repos/{path}",
            _ => $"{(repository.Host == "github.com" ? "https://api.github.com" : "/api/v3")}/repos/{path}",
        } + $"/statuses/{commit}");
    }
}
