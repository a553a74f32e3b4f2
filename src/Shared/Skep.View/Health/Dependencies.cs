using System.Text.RegularExpressions;
using Skep.Routes;

namespace Skep.View.Health;

/// <summary>A service that another one may call, with one of its running tasks.</summary>
/// <param name="Names">What settings and logs may call it.</param>
/// <param name="Depth">1 if the service calls it, 2 if such a dependency does, and so on.</param>
public sealed record Dependency(ServiceRow Service, TaskRow Task, IReadOnlyList<string> Names, int Depth);

/// <summary>Finds what a service may call, and which of those its logs and theirs show as failing. Pure.</summary>
public static class Dependencies
{
    /// <summary>Of each dependency. Each task costs a read of a log.</summary>
    internal const int MaxTasks = 3;

    private const int MaxCount = 4, MaxChain = 6;

    /// <summary>Whether one of the texts has one of the names as a word, and not as a part of a path.</summary>
    public static bool AreNamed(IEnumerable<string> names, IEnumerable<string> texts) => texts.Any(text => names.Any(name =>
        text.Contains(name, StringComparison.OrdinalIgnoreCase)
        && Regex.IsMatch(text, $@"(?i)(?<![\w-]|[^/]/){Regex.Escape(name)}(?![\w-])", RegexOptions.CultureInvariant)));

    /// <summary>
    /// Those that its settings name, and the others of its application that share a network with it. One that calls it or the
    /// same services, like a worker, fails with it and not before it.
    /// </summary>
    /// <param name="settingsOf">The environment and the command of a service, by its ID.</param>
    /// <returns>One of the shared networks for each, the named ones first.</returns>
    public static List<NetworkUse> Of(string serviceId, IReadOnlyList<NetworkUse> uses, Func<string, IEnumerable<string>> settingsOf)
    {
        var own = uses.Where(use => use.ServiceId == serviceId).ToList();
        var near = uses.Where(use => use.ServiceId != serviceId && own.Exists(mine => mine.Network == use.Network))
            .GroupBy(use => use.ServiceId, (_, shared) => shared.MaxBy(use => use.Aliases.Count)!).ToList();
        bool Calls(string caller, NetworkUse use) => IsNamedIn(settingsOf(caller), use);
        var named = near.FindAll(use => Calls(serviceId, use));
        var others = near.Except(named).Where(use => use.Project is not null && use.Project == own[0].Project)
            .Where(use => !named.Concat(own).Any(callee => Calls(use.ServiceId, callee)));
        return [.. named.Concat(others).Take(MaxCount)];
    }

    /// <summary>Its dependencies, and those that their settings name in turn.</summary>
    internal static List<(NetworkUse Use, int Depth)> ChainOf(
        string serviceId, IReadOnlyList<NetworkUse> uses, Func<string, IEnumerable<string>> settingsOf)
    {
        var near = Of(serviceId, uses, settingsOf).ConvertAll(use => (Use: use, Depth: 1));
        var chain = near.FindAll(one => IsNamedIn(settingsOf(serviceId), one.Use));
        for (var next = 0; next < chain.Count && chain.Count < MaxChain; next++)
        {
            var (caller, depth) = (chain[next].Use.ServiceId, chain[next].Depth);
            var known = chain.Select(one => one.Use.ServiceId).Append(serviceId).ToList();
            chain.AddRange(Of(caller, uses, settingsOf).ExceptBy(known, use => use.ServiceId)
                .Where(use => IsNamedIn(settingsOf(caller), use)).Select(use => (use, depth + 1)));
        }
        return [.. chain.UnionBy(near, one => one.Use.ServiceId).Take(MaxChain)];
    }

    /// <summary>What its clients' logs may call a service besides its names: its image and its program, such as redis.</summary>
    internal static IEnumerable<string> ProductsOf(ServiceRow service, IEnumerable<string> settings) =>
        from path in settings.Where(setting => !setting.Contains('=', StringComparison.Ordinal)).Take(1).Append(service.Image)
        let word = path.Split('@', ' ')[0].Split('/')[^1].Split(':', '-')[0]
        where word.Length > 2 && word != service.Stack
        select word;

    /// <summary>Moves a problem's place to the dependency that the new errors in the logs point to.</summary>
    /// <param name="errors">For each dependency, those that it has logged since the problem began, and not before.</param>
    internal static Problem Locate(Problem problem, IReadOnlyList<(Dependency Of, IReadOnlyList<string> Lines)> errors)
    {
        var own = (problem.LastWords ?? []).Where(LogExcerpt.IsError).ToList();
        var isCrash = problem.Cause == Cause.NonZeroExit;
        var found = (
            from one in errors
            let others = errors.Where(other => other.Of.Service != one.Of.Service).SelectMany(other => other.Lines)
            // A server also logs errors when a client crashes, and so do its other clients.
            let isNamed = AreNamed(one.Of.Names, isCrash ? own : own.Concat(others))
            where isNamed || (one.Lines.Count > 0 && !isCrash)
            where !errors.Any(other => other.Of.Service != one.Of.Service && AreNamed(other.Of.Names, one.Lines))
            // Errors travel up the chain.
            orderby one.Lines.Count > 0 ? one.Of.Depth : 1 descending, isNamed descending, one.Lines.Count > 0 descending
            select one).FirstOrDefault();
        if (found.Of is not { Service: var service, Task: var task })
            return problem;
        var evidence = found.Lines.Count > 0 ? "has logged new errors since then" : "is named in the new errors";
        var tasks = errors.Where(one => one.Of.Service == service && (one.Lines.Count > 0 || found.Lines.Count == 0))
            .Select(one => one.Of.Task).ToList();
        return problem with
        {
            Place = Place.On(PathStep.Dependency, service.Name, tasks.Select(one => one.Node)),
            Nodes = [.. tasks.Select(one => one.NodeId).Distinct()],
            Remedy = Remedy.Of($"check {service.Name}, and the settings with which it is called: {Run.Logs(service)}")
                .Then(problem.Remedy.Only(CommandKind.Rollback)),
            Text = $"{problem.Text}\n  {service.Name}, which it may depend on, {evidence}.",
            LastWords = [.. problem.LastWords ?? [], .. found.Lines.Select(line => $"{task.Name}: {line}")],
        };
    }

    private static bool IsNamedIn(IEnumerable<string> settings, NetworkUse use) => AreNamed(
        [use.Service, .. use.Aliases], settings.Select(setting => setting[(setting.IndexOf('=', StringComparison.Ordinal) + 1)..]));
}
