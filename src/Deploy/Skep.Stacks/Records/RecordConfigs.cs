namespace Skep.Stacks.Records;

/// <summary>Writes the configs that hold records. Only their labels can change.</summary>
internal static class RecordConfigs
{
    /// <summary>Creates the config, or replaces its labels by compare-and-swap.</summary>
    /// <param name="present">As it was read; null if there was none.</param>
    /// <returns>False if somebody else wrote first.</returns>
    public static async Task<bool> TryWriteAsync(
        DockerApi api, Types.Config? present, string name, Dictionary<string, string> labels, byte[] data,
        CancellationToken cancellation)
    {
        try
        {
            var spec = new Types.ConfigSpec { Name = name, Labels = labels, Data = present is null ? data : present.Spec.Data };
            if (present is null)
                await api.Configs.CreateAsync(spec, cancellation);
            else
                await api.Configs.ReplaceAsync(present.ID, present.Version.Index, spec, cancellation);
            return true;
        }
        catch (DockerException e) when (e.Error is DockerError.NameTaken or DockerError.OutOfSequence
            || (present is not null && e.IsNotFound))
        {
            return false;
        }
    }
}
