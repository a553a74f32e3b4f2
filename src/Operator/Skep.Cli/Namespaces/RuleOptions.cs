using System.CommandLine;
using Skep.Client;
using Skep.Hosts.Namespaces;
using Skep.Wire;

namespace Skep.Cli.Namespaces;

/// <summary>The options that set the limits of a namespace, and what it allows.</summary>
internal sealed class RuleOptions
{
    private readonly Option<string?> _cpus = new("--cpus") { Description = "CPU quota for all its tasks; 0 for no limit" };
    private readonly Option<string?> _memory = new("--memory") { Description = "Memory quota, such as 16g" };
    private readonly Option<string?> _tasks = new("--tasks") { Description = "Maximum number of tasks" };
    private readonly Option<string?> _maxPriority = new("--max-priority")
    {
        Description = "Highest x-priority that its services may have (0 for a new namespace)",
    };
    private readonly Option<bool?> _ownNodes = new("--own-nodes")
    {
        Description = "Run its tasks only on dedicated nodes; false to use the common nodes",
    };
    private readonly Option<string[]> _allow = new("--allow") { Description = $"Allow host access: {string.Join(", ", Reach.All)}. Only for users whom you trust with the hosts", HelpName = "what" };
    private readonly Option<string[]> _refuse = new("--refuse")
    {
        Description = "Withdraw a permission given with --allow",
        HelpName = "what",
    };

    /// <summary>The values of an option that may be repeated, and may have commas.</summary>
    public static List<string> ListOf(IEnumerable<string>? values) => [.. (values ?? []).SelectMany(value => value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))];

    public Command AddTo(Command command)
    {
        foreach (var option in (Option[])[_ownNodes, _cpus, _memory, _tasks, _maxPriority, _allow, _refuse])
            command.Add(option);
        return command;
    }

    /// <summary>Changes what the user has named.</summary>
    public Types.NamespaceSpec Apply(ParseResult arguments, Types.NamespaceSpec spec)
    {
        var (allow, refuse) = (ListOf(arguments.GetValue(_allow)), ListOf(arguments.GetValue(_refuse)));
        if (allow.Concat(refuse).Except(Reach.All).FirstOrDefault() is { } unknown)
            throw new CommandException($"invalid permission '{unknown}': use one of {string.Join(", ", Reach.All)}");
        spec.Allow = [.. spec.Allow.Union(allow).Except(refuse)];
        spec.OwnNodes = arguments.GetValue(_ownNodes) ?? spec.OwnNodes;
        spec.MaxPriority = arguments.GetValue(_maxPriority) is { } priority ? NamespaceLimits.MaxPriority(priority) : spec.MaxPriority;
        spec.Limits = new()
        {
            NanoCPUs = arguments.GetValue(_cpus) is { } cpus ? NamespaceLimits.NanoCpus(cpus) : spec.Limits.NanoCPUs,
            MemoryBytes = arguments.GetValue(_memory) is { } memory ? NamespaceLimits.MemoryBytes(memory) : spec.Limits.MemoryBytes,
            Tasks = arguments.GetValue(_tasks) is { } tasks ? NamespaceLimits.Tasks(tasks) : spec.Limits.Tasks,
        };
        return spec;
    }
}
