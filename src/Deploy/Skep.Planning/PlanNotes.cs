using System.Security.Cryptography;
using System.Text;

namespace Skep.Planning;

/// <summary>Keeps plans short: a release remembers its routine notes, and the next plan prints only new ones.</summary>
public static class PlanNotes
{
    private const int MaxRemembered = 400;

    /// <summary>Equal notes on several places share a line.</summary>
    public static IEnumerable<string> Lines(DeployPlan plan) => plan.Findings
        .Where(note => !note.IsRefusal && !(note.IsRoutine && plan.KnownNotes.Contains(HashOf(note))))
        .Where(note => note.UncheckedTag is null || !plan.IsEmpty)
        .GroupBy(note => note.Text, note => note.Place)
        .Select(places => $"note: {string.Join(", ", places)}: {places.Key}");

    /// <summary>A rollback and a deployment of some services do not see all notes, so they keep the known ones.</summary>
    public static IReadOnlyList<string> ToRemember(DeployPlan plan) =>
    [
        .. plan.Findings.Where(note => note.IsRoutine).Select(HashOf)
            .Union(plan.Release.IsPartial || plan.Restores is not null ? plan.KnownNotes : []).Take(MaxRemembered),
    ];

    private static string HashOf(Finding note) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{note.Place} {note.Text}")))[..8];
}
