namespace Skep.View.Health;

/// <summary>The steps of a request's path, and then those of a task's path, each in order.</summary>
[Flags]
public enum PathStep
{
    None = 0,
    Dns = 1,
    PublicPort = 2,
    Proxy = 4,

    /// <summary>The network between two hosts.</summary>
    Link = 8,
    Overlay = 16,
    Task = 32,

    /// <summary>A service or an outside address that the task calls.</summary>
    Dependency = 64,
    Manager = 128,
    Engine = 256,
    Image = 512,
    Container = 1024,
}

/// <summary>The first step that fails, and where.</summary>
/// <param name="Name">Such as m3, or shop_db on m2.</param>
public sealed record Place(PathStep Step, string Name)
{
    /// <summary>For a problem that makes nothing fail yet, although its cause usually does.</summary>
    internal static readonly Place Nowhere = new(PathStep.None, "");

    /// <summary>All steps of the path that has this one.</summary>
    public IEnumerable<PathStep> Path =>
        Enum.GetValues<PathStep>().Where(step => step != PathStep.None && step < PathStep.Manager == Step < PathStep.Manager);

    /// <param name="nodes">Their names.</param>
    public static Place On(PathStep step, string name, IEnumerable<string> nodes) =>
        new(step, ServiceProblems.Names([.. nodes.Where(node => node.Length > 0).Distinct()]) is [_, ..] all
            ? $"{name} on {all}" : name);

    public override string ToString() => $"{Name} ({(Step == PathStep.Dns ? "DNS" : Step.Name().Replace('-', ' '))})";
}
