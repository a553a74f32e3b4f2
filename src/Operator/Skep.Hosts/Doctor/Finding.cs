namespace Skep.Hosts.Doctor;

public enum Severity
{
    /// <summary>Something does not work, or will soon stop working.</summary>
    Problem,

    /// <summary>Everything works, but could be safer or faster.</summary>
    Advice,
}

/// <summary>One thing that is wrong, and what helps.</summary>
/// <param name="Where">The host, service or network.</param>
/// <param name="Problem">A plain sentence.</param>
/// <param name="Remedy">A command to type, or a clear action.</param>
/// <param name="Repair">What --fix may do by itself; null for what people must decide.</param>
public sealed record Finding(Severity Severity, string Where, string Problem, string Remedy, Repair? Repair = null);

/// <summary>A repair that disturbs nobody and can safely be repeated.</summary>
public abstract record Repair
{
    /// <summary>Runs one of skep's scripts on a host.</summary>
    public sealed record Run(SshTarget Host, HostScript Script, params IReadOnlyList<string> Arguments) : Repair;

    public sealed record Drain(string NodeId) : Repair;
}
