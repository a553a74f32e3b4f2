using Skep.Docker.Access;

namespace Skep.View.Health;

/// <summary>Says whom to ask, if the reader's role does not allow a remedy.</summary>
public static class Advice
{
    public static IReadOnlyList<Problem> For(Permit reader, IReadOnlyList<Problem> problems) =>
        reader.Role == Role.Admin ? problems : [.. problems.Select(problem => For(reader, problem))];

    private static Problem For(Permit reader, Problem problem)
    {
        // A deployer may read only the logs of its own services.
        if (reader.Project.Length > 0)
            problem = problem with { Dependencies = problem.Dependencies.Where(other => other.Service.Stack == reader.Project) };
        if (problem.Remedy.IsEmpty || reader.Role >= problem.RequiredRole)
            return problem;
        var who = problem.RequiredRole switch
        {
            Role.Admin => "an admin",
            <= Role.Developer when reader.Namespace.Length > 0 => $"a developer of {reader.Namespace}",
            _ => "an operator",
        };
        return problem with { Remedy = $"ask {who}: {problem.Remedy}" };
    }
}
