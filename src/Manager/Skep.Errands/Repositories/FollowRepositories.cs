using System.Text;
using Google.Protobuf;
using Skep.Wire;
using static Skep.Wire.FollowedRepository;
using Task = System.Threading.Tasks.Task;

namespace Skep.Errands.Repositories;

/// <summary>Reads repositories and deploys their commits. What may work at the next try is an <see cref="ErrandException"/>.</summary>
public interface IRepositories
{
    /// <summary>The commit at the head of the branch.</summary>
    Task<string> HeadAsync(ByteString settings, CancellationToken cancellation);

    /// <summary>Doing this again continues a deployment that was cut off.</summary>
    /// <returns>Whether the commit runs, and what was changed or why it was taken back.</returns>
    Task<(bool Runs, string Why)> DeployAsync(ByteString settings, string commit, CancellationToken cancellation);
}

/// <summary>Deploys the head of each followed branch, once. A commit is noted before its deployment begins, so the next leader goes on with it.</summary>
public sealed class FollowRepositories(IRepositories repositories, TimeProvider time) : IErrand
{
    private const int AtOnce = 4;
    private const int MaxLabelLength = 500;

    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>By the id of the secret. A look goes on through many runs, so that a slow deployment holds up no other repository.</summary>
    private readonly Dictionary<string, (string Name, long Began, Task Work)> _looks = [];

    public string Name => "following repositories";

    public bool IsWokenBy(Change change) => change is SecretChange secret && Of(secret.Either.Spec.Annotations) is not null;

    public async Task<TimeSpan> RunAsync(ErrandRun run)
    {
        var (secrets, isPaused) = run.Store.Read(state => (state.Secrets.Values.Where(secret => Of(secret.Spec.Annotations) is not null).ToList(), state.Cluster.IsPaused()));
        foreach (var (id, look) in _looks.Where(look => look.Value.Work.IsCompleted && !(look.Value.Work.IsCompletedSuccessfully && secrets.Exists(secret => secret.Id == look.Key))).ToList())
        {
            _looks.Remove(id);
            await look.Work;
        }
        foreach (var secret in secrets.Where(secret => !isPaused && IsActive(secret)).OrderBy(secret => _looks.GetValueOrDefault(secret.Id).Began))
        {
            var (followed, busy) = (Of(secret.Spec.Annotations)!, _looks.Values.Where(look => !look.Work.IsCompleted).Select(look => look.Name).ToList());
            var isDue = !_looks.TryGetValue(secret.Id, out var last) || time.GetElapsedTime(last.Began) >= (followed[CalledLabel].Length > 0 ? Poll : followed.Every);
            if (isDue && busy.Count < AtOnce && !busy.Contains(followed.Name))
                _looks[secret.Id] = (followed.Name, time.GetTimestamp(), LookAsync(run, secret.Id));
        }
        return secrets.Count + _looks.Count == 0 ? Timeout.InfiniteTimeSpan : Poll;
    }

    private static Secret? Find(ErrandRun run, string id) => run.Store.Read(state => state.Secrets.GetValueOrDefault(id));

    private static bool IsActive(Secret? secret) => Of(secret?.Spec.Annotations) is { IsPaused: false };

    private async Task LookAsync(ErrandRun run, string id)
    {
        if (Find(run, id) is not { } secret || Of(secret.Spec.Annotations) is not { } followed)
            return;
        try
        {
            await NoteAsync(run, id, (CalledLabel, ""));
            var head = await repositories.HeadAsync(secret.Spec.Data, run.Ending);
            var isDone = head == followed[CommitLabel] && (followed[StateLabel] == Deployed || (followed[StateLabel] == Failed && followed[CalledLabel] != Retry));
            if (!isDone && IsActive(Find(run, id)) && !run.Store.Read(state => state.Cluster.IsPaused()))
            {
                await NoteAsync(run, id, (CommitLabel, head), (StateLabel, Deploying), (WhyLabel, ""));
                var (runs, why) = await repositories.DeployAsync(secret.Spec.Data, head, run.Ending);
                await NoteAsync(run, id, (StateLabel, runs ? Deployed : Failed), (WhyLabel, why));
            }
            await NoteAsync(run, id, (FaultLabel, ""));
        }
        catch (ErrandException e)
        {
            await NoteAsync(run, id, (FaultLabel, e.Message));
        }
    }

    /// <summary>One line that fits a label. A longer text ends after its last whole word, with an ellipsis.</summary>
    internal static string Shorten(string text)
    {
        const string Ellipsis = " ...";
        var runes = text.Trim().EnumerateRunes().Where(rune => !Rune.IsControl(rune)).ToList();
        if (runes.Count <= MaxLabelLength)
            return string.Concat(runes).Trim();
        var room = MaxLabelLength - Ellipsis.Length;
        var end = runes.FindLastIndex(room, Rune.IsWhiteSpace);
        return string.Concat(runes.Take(end > 0 ? end : room)).Trim() + Ellipsis;
    }

    private static async Task NoteAsync(ErrandRun run, string id, params (string Name, string Value)[] labels)
    {
        labels = [.. labels.Select(label => (label.Name, Shorten(label.Value)))];
        while (Find(run, id) is { } secret && labels.Any(label => (secret.Spec.Annotations.Label(label.Name) ?? "") != label.Value))
        {
            try
            {
                await run.SubmitAsync(new ControlCall(Set(secret, labels)));
                return;
            }
            catch (ControlException e) when (e.Error is ControlError.OutOfSequence or ControlError.NotFound)
            {
                // The webhook was called, or the secret was removed, at the same moment.
            }
        }
    }
}
