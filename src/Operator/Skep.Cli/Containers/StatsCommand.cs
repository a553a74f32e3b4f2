using System.Collections.Concurrent;
using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Operations.Containers;

namespace Skep.Cli.Containers;

/// <summary>skep stats shows what the containers of a service use, whatever nodes they run on.</summary>
internal static class StatsCommand
{
    private const int AtOnce = 16;

    public static Command Create()
    {
        var task = ContainerOptions.Task();
        var json = CommonOptions.Json();
        var container = new ContainerOptions();
        var command = new Command("stats", """
            Show the CPU, memory, network and disk usage of a service.

            Example: skep service stats web
            """) { task, json };
        container.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var rows = new ConcurrentBag<ContainerStats>();
            var service = await container.Finder(arguments).ExpandAsync(arguments.GetValue(task)!, cancellation);
            var tasks = await container.Finder(arguments).RunningAsync(service, cancellation);
            await Parallel.ForEachAsync(tasks, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellation }, async (name, stop) =>
            {
                using var found = await container.FindAsync(arguments, name, stop);
                rows.Add(ContainerStats.From(found.Title, await found.StatsAsync(stop)));
            });
            var sorted = rows.OrderBy(row => row.Title, StringComparer.Ordinal).ToList();
            if (arguments.GetValue(json))
                Console.WriteLine(new JsonArray([.. sorted.Select(row => (JsonNode)row.ToJson())]).ToJsonString());
            else
                TextTable.Write(["TASK", "CPU", "MEMORY", "LIMIT", "NET IN", "NET OUT", "DISK READ", "DISK WRITTEN"], sorted.Select(row => row.ToCells()));
        });
    }
}
