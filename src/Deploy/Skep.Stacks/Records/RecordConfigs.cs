namespace Skep.Stacks.Records;

/// <summary>Reads and writes the configs that hold records. Only their labels can change.</summary>
internal static class RecordConfigs
{
    /// <remarks>A list, because stock managers log an error for each object that is not found.</remarks>
    public static async Task<Types.Config?> FindAsync(DockerApi api, string name, CancellationToken cancellation) =>
        (await api.ListAsync<Types.Config>("/configs", cancellation, ("name", name)))
            .FirstOrDefault(config => config.Spec.Name == name);

    /// <summary>Creates the config, or replaces its labels by compare-and-swap.</summary>
    /// <param name="present">As it was read; null if there was none.</param>
    /// <returns>False if somebody else wrote first.</returns>
    public static async Task<bool> TryWriteAsync(
        DockerApi api, Types.Config? present, string name, Dictionary<string, string> labels, byte[] data,
        CancellationToken cancellation)
    {
        try
        {
            var path = present is null ? "/configs/create" : $"/configs/{present.ID}/update?version={present.Version.Index}";
            var spec = new Types.ConfigSpec { Name = name, Labels = labels, Data = present is null ? data : present.Spec.Data };
            await api.SendAsync(path, spec, cancellation);
            return true;
        }
        catch (CommandException e) when (present is null ? e.IsNameTaken : e.IsOutOfSequence || e.HttpStatus == 404)
        {
            return false;
        }
    }
}
