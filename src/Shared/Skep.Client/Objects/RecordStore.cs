using Skep.Docker;

namespace Skep.Client.Objects;

/// <summary>A newer version of Skep has written a record, which this one would misread or damage.</summary>
public sealed class NewerRecordException(string message) : CommandException(message);

/// <summary>Reads and writes the configs or secrets that hold Skep's records, and refuses those of a newer format.</summary>
/// <param name="noun">config or secret.</param>
public sealed class RecordStore<T, TSpec>(ObjectClient<T, TSpec> objects, Func<T, TSpec> specOf, string noun)
    where T : Types.StoredObject
    where TSpec : Types.AnnotatedSpec
{
    /// <returns>Null if there is none of this name.</returns>
    public async Task<T?> FindAsync(string name, CancellationToken cancellation) =>
        await objects.FindByNameAsync(name, cancellation) is { } found ? Checked(found) : null;

    /// <param name="isUsed">Chooses among those that match the filter. The format of the others does not matter.</param>
    public async Task<IReadOnlyList<T>> ListAsync(Filter filter, Func<TSpec, bool> isUsed, CancellationToken cancellation) =>
        [.. (await objects.ListAsync(cancellation, filter)).Where(found => isUsed(specOf(found))).Select(Checked)];

    /// <summary>Changes the current record, and again if another writer was faster.</summary>
    public Task UpdateAsync(string id, Action<TSpec> change, CancellationToken cancellation) => objects.UpdateAsync(id, spec =>
    {
        Check(spec);
        change(spec);
    }, cancellation);

    /// <returns>False if somebody else has created it first.</returns>
    public async Task<bool> TryCreateAsync(TSpec spec, CancellationToken cancellation) =>
        await TryWriteAsync(present: null, spec, cancellation) is not null;

    /// <summary>Creates the record, or replaces its labels by compare-and-swap. The data of a record cannot change.</summary>
    /// <param name="present">As it was read; null if there was none.</param>
    /// <returns>The record's ID; null if somebody else wrote first.</returns>
    public async Task<string?> TryWriteAsync(T? present, TSpec spec, CancellationToken cancellation)
    {
        try
        {
            if (present is null)
                return await objects.CreateAsync(spec, cancellation);
            await objects.ReplaceAsync(present, spec, cancellation);
            return present.ID;
        }
        catch (DockerException e) when (e.Error is DockerError.NameTaken or DockerError.OutOfSequence
            || (present is not null && e.IsNotFound))
        {
            return null;
        }
    }

    /// <exception cref="NewerRecordException">Its format is unknown.</exception>
    public T Checked(T record)
    {
        Check(specOf(record));
        return record;
    }

    private void Check(TSpec spec)
    {
        if (!RecordFormat.IsKnown(spec.Labels))
        {
            throw new NewerRecordException($"the {noun} {spec.Name} has record format {spec.Labels![RecordFormat.Label]}, but this "
                + $"version of Skep only knows format {RecordFormat.Current}. Install the newer skep, and run: skep upgrade");
        }
    }
}
