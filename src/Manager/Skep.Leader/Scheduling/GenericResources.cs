using Google.Protobuf.Collections;

namespace Skep.Leader.Scheduling;

/// <summary>
/// The generic resources of one node that tasks hold: a number of a kind (4 of "ssd"), or named ones ("gpu" UUID1, UUID2). The node's other resources are free.
/// </summary>
internal sealed class GenericResources
{
    private readonly Dictionary<string, long> _counts = [];
    private readonly HashSet<(string Kind, string Value)> _named = [];

    public void Take(IReadOnlyList<Wire.GenericResource> resources)
    {
        foreach (var resource in resources)
        {
            if (resource.NamedResourceSpec is { } named)
                _named.Add((named.Kind, named.Value));
            else if (resource.DiscreteResourceSpec is { } counted)
                _counts[counted.Kind] = _counts.GetValueOrDefault(counted.Kind) + counted.Value;
        }
    }

    public void Release(IReadOnlyList<Wire.GenericResource> resources)
    {
        foreach (var resource in resources)
        {
            if (resource.NamedResourceSpec is { } named)
                _named.Remove((named.Kind, named.Value));
            else if (resource.DiscreteResourceSpec is { } counted)
                _counts[counted.Kind] = _counts.GetValueOrDefault(counted.Kind) - counted.Value;
        }
    }

    /// <summary>True if the node has enough free resources for a request. A request is always for a number of a kind.</summary>
    public bool HasEnough(RepeatedField<Wire.GenericResource> node, Wire.GenericResource asked) =>
        asked.DiscreteResourceSpec is { } request && request.Value <= CountFree(node, request.Kind);

    /// <returns>Null if the node has no resource of this kind.</returns>
    public long? CountFree(RepeatedField<Wire.GenericResource> node, string kind)
    {
        var free = 0L;
        var known = false;
        foreach (var resource in node)
        {
            if (resource.DiscreteResourceSpec is { } counted && counted.Kind == kind)
                return counted.Value - _counts.GetValueOrDefault(kind);
            if (resource.NamedResourceSpec is { } named && named.Kind == kind)
            {
                known = true;
                free += _named.Contains((named.Kind, named.Value)) ? 0 : 1;
            }
        }
        return known ? free : null;
    }

    /// <summary>True if the node has all of these, beside the resources that are already held.</summary>
    public bool HasAll(RepeatedField<Wire.GenericResource> node, IEnumerable<Wire.GenericResource> resources)
    {
        foreach (var resource in resources)
        {
            var has = resource.NamedResourceSpec is { } named
                ? !_named.Contains((named.Kind, named.Value)) && node.Any(r => named.Equals(r.NamedResourceSpec))
                : HasEnough(node, resource);
            if (!has)
                return false;
        }
        return true;
    }

    /// <summary>Chooses the resources for a task's requests: the number itself, or as many free named ones.</summary>
    public List<Wire.GenericResource> Choose(RepeatedField<Wire.GenericResource> node, RepeatedField<Wire.GenericResource> asked)
    {
        var chosen = new List<Wire.GenericResource>();
        foreach (var request in asked)
        {
            if (request.DiscreteResourceSpec is not { Value: > 0 } number)
                continue;
            if (node.Any(r => r.DiscreteResourceSpec?.Kind == number.Kind))
                chosen.Add(request.Clone());
            else
                chosen.AddRange(node.Where(r => r.NamedResourceSpec?.Kind == number.Kind && !_named.Contains((r.NamedResourceSpec.Kind, r.NamedResourceSpec.Value)))
                    .Take((int)number.Value).Select(r => r.Clone()));
        }
        return chosen;
    }
}
