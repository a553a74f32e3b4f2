namespace Skep.Stacks.Records;

/// <summary>Writes the configs that hold records. Only their labels can change.</summary>
internal static class RecordConfigs
{
    /// <summary>Creates the config, or replaces its labels by compare-and-swap.</summary>
    /// <param name="present">As it was read; null if there was none.</param>
    /// <returns>The config's ID; null if somebody else wrote first.</returns>
    public static Task<string?> TryWriteAsync(
        DockerApi api, Types.Config? present, string name, Dictionary<string, string> labels, byte[] data,
        CancellationToken cancellation) => api.ConfigRecords.TryWriteAsync(
        present, new() { Name = name, Labels = labels, Data = present is null ? data : present.Spec.Data }, cancellation);
}
