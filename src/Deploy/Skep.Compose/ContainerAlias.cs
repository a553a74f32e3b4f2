namespace Skep.Compose;

/// <summary>Lets the name of Compose's first container, such as shop-db-1, resolve to the service.</summary>
internal static class ContainerAlias
{
    private const int MaxDnsLabel = 63;

    public static void Add(ServiceContext context, List<NetworkAttachmentConfig> networks)
    {
        var alias = $"{context.Project.Name}-{context.Key}-1";
        if (context.Service.ContainerName is [_, ..] || alias.Length > MaxDnsLabel || !IsWanted(context, alias))
            return;
        var own = networks.Where(network => network.Target.StartsWith($"{context.Project.Name}_", StringComparison.Ordinal));
        foreach (var network in own.Where(network => network.Aliases?.Contains(alias) == false))
            network.Aliases!.Add(alias);
    }

    /// <summary>A new alias restarts the tasks, so a running service gets it only if the project names it.</summary>
    private static bool IsWanted(ServiceContext context, string alias) => context.Running is not { } running
        || running.TaskTemplate.Networks?.Exists(network => network.Aliases?.Contains(alias) == true) == true
        || context.Project.Services.Values
            .SelectMany(service => (service.Environment?.Values ?? []).Concat(service.Command ?? []))
            .Any(text => text?.Contains(alias, StringComparison.Ordinal) == true);
}
