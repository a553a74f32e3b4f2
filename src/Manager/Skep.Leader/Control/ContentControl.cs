using System.Security.Cryptography;
using Google.Protobuf;
using Skep.Leader.Namespaces;

namespace Skep.Leader.Control;

/// <summary>
/// The writes of configs and secrets. New content becomes a new object of the same name: running tasks and rollbacks need the old one, which gets another name. So
/// <c>docker stack deploy</c> rolls new content out to the services that use it. Stock refuses that.
/// </summary>
/// <param name="kind">What messages call it.</param>
/// <param name="references">The ids of such objects that a container uses.</param>
internal sealed class ContentControl<T>(
    string kind, int maxSize, Func<ClusterState, IReadOnlyDictionary<string, T>> all, Func<T, Mutation> put, Func<RemoveObject, Mutation> remove, Func<Wire.ContainerSpec, IEnumerable<string>> references)
    where T : class, Wire.IContent, IDeepCloneable<T>
{
    /// <param name="wanted">Without an id; null if the request has no spec. It is not used again.</param>
    /// <param name="check">What else is looked at, between name and content.</param>
    public T Create(Turn turn, T? wanted, Action<T>? check = null)
    {
        if (wanted is null)
            throw Refusals.InvalidArgument();
        Names.RequireFileName(turn.State, wanted.Annotations);
        Admission.Admit(turn.State, present: null, wanted.Annotations!);
        check?.Invoke(wanted);
        RequireSize(wanted);
        if (all(turn.State).Values.Any(other => Names.AreSame(other.Annotations!.Name, wanted.Annotations!.Name)))
            throw Refusals.AlreadyExists($"{kind} {wanted.Annotations!.Name} already exists");
        return PutNew(turn, wanted);
    }

    /// <param name="wanted">As for a new one.</param>
    public T Update(Turn turn, string id, Wire.Version? seen, T? wanted)
    {
        if (id.Length == 0 || seen is null || wanted is null)
            throw Refusals.InvalidArgument();
        var present = all(turn.State).GetValueOrDefault(id) ?? throw Refusals.NotFound(kind, id);
        if (present.Annotations!.Name != wanted.Annotations?.Name)
            throw Refusals.InvalidArgument("only updates to Labels are allowed");
        Refusals.ThrowIfOutOfSequence(seen, present.Meta);
        Admission.Admit(turn.State, present.Annotations, wanted.Annotations);
        var changed = present.Clone();
        if (wanted.Data.IsEmpty || CryptographicOperations.FixedTimeEquals(wanted.Data.Span, present.Data.Span))
        {
            changed.Annotations!.Labels.Clear();
            changed.Annotations.Labels.Add(wanted.Annotations.Labels);
            return Put(turn, changed);
        }
        RequireSize(wanted);
        FormerVersions.Rename(changed.Annotations!, id);
        Put(turn, changed);
        foreach (var unused in FormerVersions.Unused(turn.State, all(turn.State).Values, wanted.Annotations.Name, references))
            turn.Emit(remove(new RemoveObject { Id = unused }));
        return PutNew(turn, wanted);
    }

    public void Remove(Turn turn, string id)
    {
        if (id.Length == 0)
            throw Refusals.InvalidArgument($"{kind} ID must be provided");
        var present = all(turn.State).GetValueOrDefault(id) ?? throw new ControlException(ControlError.NotFound, $"could not find {kind} {id}");
        var users = turn.State.Services.Values.Where(service => service.Spec.Task?.Container is { } container && references(container).Contains(id)).Select(service => service.Spec.Annotations.Name).ToList();
        if (users.Count > 0)
            throw Refusals.InvalidArgument($"{kind} '{present.Annotations!.Name}' is in use by the following service{(users.Count == 1 ? "" : "s")}: {string.Join(", ", users)}");
        turn.Emit(remove(new RemoveObject { Id = id }));
    }

    private void RequireSize(T wanted)
    {
        if (wanted.Data.Length < 1 || wanted.Data.Length >= maxSize)
            throw Refusals.InvalidArgument($"{kind} data must be larger than 0 and less than {maxSize} bytes");
    }

    private T PutNew(Turn turn, T wanted)
    {
        wanted.Id = turn.Ids.NextId();
        return Put(turn, wanted);
    }

    private T Put(Turn turn, T content)
    {
        turn.Emit(put(content));
        return all(turn.State)[content.Id];
    }
}
