using System.Collections;

namespace Skep.State;

/// <summary>All tasks, found by id, by node, by service and by slot.</summary>
/// <remarks>
/// Every lookup that a rule needs per task is O(1), because a service may have 70,000 tasks. A task lies in one place of one array, and the indexes hold the numbers of places.
/// So a new status is one write, a million tasks take about 70 bytes each here, and copying the table computes no hashes.
/// </remarks>
public sealed class TaskTable
{
    private const int Nowhere = -1;

    private readonly PlaceIndex _byId;
    private readonly PlaceIndex _bySlot; // holds the oldest task of each slot
    private readonly Dictionary<string, List<int>> _byNode;
    private readonly Dictionary<string, ServicePlaces> _byService;
    private readonly Chunks<Place> _places;
    private readonly PlaceSet _unsteady = new();
    private readonly PlaceSet _history = new();
    private readonly PlaceSet _attached = new();
    private readonly PlaceSet _unassigned = new();
    private readonly PlaceSet _irregular = new(); // see ServicePlaces.Irregular
    private int _used;
    private int _free = Nowhere; // the first free place; Place.NextInSlot links to the next one

    public TaskTable() => (_byId, _bySlot, _byNode, _byService, _places) = (new(), new(), [], [], new());

    private TaskTable(TaskTable other)
    {
        _byId = other._byId.Clone();
        _bySlot = other._bySlot.Clone();
        _byNode = other._byNode.ToDictionary(node => node.Key, node => new List<int>(node.Value));
        _byService = other._byService.ToDictionary(service => service.Key, service => service.Value.Clone());
        _places = other._places.Clone();
        (_unsteady, _history, _attached) = (other._unsteady.Clone(), other._history.Clone(), other._attached.Clone());
        (_unassigned, _irregular) = (other._unassigned.Clone(), other._irregular.Clone());
        (_used, _free) = (other._used, other._free);
    }

    public int Count => _byId.Count;

    public IReadOnlyCollection<TaskRecord> All => new AllTasks(this);

    /// <summary>The tasks that are neither steady nor history. The others are not read.</summary>
    public IEnumerable<TaskRecord> Unsteady => TasksIn(_unsteady);

    /// <summary>See <see cref="TaskRecord.IsHistory"/>. The table may change during the enumeration.</summary>
    public IEnumerable<TaskRecord> History => TasksIn(_history);

    /// <summary>The tasks with a network. The others are not read.</summary>
    public IEnumerable<TaskRecord> Attached => TasksIn(_attached);

    /// <summary>The IDs of the nodes that have tasks, including removed nodes.</summary>
    public IEnumerable<string> NodeIds => _byNode.Keys;

    public TaskRecord? Find(string id) => Find(id, out _);

    /// <summary>Lists the tasks that are NEW or PENDING, without reading them. They are mostly in the order of their creation.</summary>
    public TaskRecord[] ListUnassigned()
    {
        var tasks = new TaskRecord[_unassigned.Count];
        var span = tasks.AsSpan(); // see ToArray
        var next = 0;
        foreach (var at in _unassigned.Places)
            span[next++] = _places[at].Task!;
        return tasks;
    }

    public IReadOnlyCollection<TaskRecord> OnNode(string nodeId) => _byNode.TryGetValue(nodeId, out var places) ? new SomeTasks(this, places) : [];

    public IReadOnlyCollection<TaskRecord> OfService(string serviceId) => _byService.TryGetValue(serviceId, out var service) ? new SomeTasks(this, service.Places) : [];

    /// <summary>The tasks of each service that has any, also of one that was removed.</summary>
    public IEnumerable<IReadOnlyCollection<TaskRecord>> ByService => _byService.Values.Select(service => new SomeTasks(this, service.Places));

    public int CountOf(string serviceId) => _byService.TryGetValue(serviceId, out var service) ? service.Places.Count : 0;

    /// <summary>The numbers of a service's tasks, by state.</summary>
    public TaskCounts CountsOf(string serviceId) => _byService.TryGetValue(serviceId, out var service) ? service.Counts : default;

    /// <summary>The slots of a service that have a task in any state, in no particular order.</summary>
    public IReadOnlyCollection<SlotKey> SlotsOf(string serviceId) => _byService.TryGetValue(serviceId, out var service)
        ? [.. service.Places.Where(place => _places[place].IsFirstInSlot).Select(place => _places[place].Task!.SlotKey)]
        : [];

    /// <summary>The tasks of one slot, oldest first. These are few: the present task, and its predecessors kept as history.</summary>
    public IReadOnlyList<TaskRecord> InSlot(string serviceId, SlotKey slot) => SlotAt(FirstInSlot(serviceId, slot));

    /// <summary>The tasks of each slot of a service.</summary>
    public IEnumerable<IReadOnlyList<TaskRecord>> BySlot(string serviceId) =>
        _byService.GetValueOrDefault(serviceId)?.Places.Where(place => _places[place].IsFirstInSlot).Select(SlotAt) ?? [];

    /// <summary>Counts the slots that hold one steady task and its history, without reading them, and lists the others.</summary>
    public (int Steady, List<IReadOnlyList<TaskRecord>> Others) SplitSlots(string serviceId)
    {
        var (steady, others) = (0, new List<IReadOnlyList<TaskRecord>>());
        if (IrregularOf(serviceId) == 0)
            return (_byService.GetValueOrDefault(serviceId)?.Steady.Sum(group => group.Count) ?? 0, others);
        foreach (var at in _byService[serviceId].Places)
        {
            if (!_places[at].IsFirstInSlot)
                continue;
            if (IsSteadySlot(at))
                steady++;
            else
                others.Add(SlotAt(at));
        }
        return (steady, others);
    }

    /// <summary>A task for each spec and endpoint that the service's steady tasks have. Its other fields may be out of date.</summary>
    public IEnumerable<TaskRecord> SteadySamples(string serviceId) =>
        _byService.GetValueOrDefault(serviceId)?.Steady.Select(group => group.Sample) ?? [];

    /// <inheritdoc cref="ServicePlaces.Irregular"/>
    internal int IrregularOf(string serviceId) => _byService.GetValueOrDefault(serviceId)?.Irregular ?? 0;

    private bool IsSteadySlot(int first)
    {
        var steady = 0;
        for (var at = first; at != Nowhere; at = _places[at].NextInSlot)
        {
            if (_unsteady.Contains(at))
                return false;
            steady += _history.Contains(at) ? 0 : 1;
        }
        return steady == 1;
    }

    private IReadOnlyList<TaskRecord> SlotAt(int first)
    {
        if (first == Nowhere)
            return [];
        if (_places[first].NextInSlot == Nowhere)
            return [_places[first].Task!];
        var tasks = new List<TaskRecord>();
        for (var place = first; place != Nowhere; place = _places[place].NextInSlot)
            tasks.Add(_places[place].Task!);
        return tasks;
    }

    /// <summary>Creates a second table with the same tasks.</summary>
    internal TaskTable Clone() => new(this);

    internal TaskRecord[] ToArray()
    {
        var tasks = new TaskRecord[Count];
        // A store into the array itself would check the task's type, which costs a cache miss.
        var span = tasks.AsSpan();
        for (int at = 0, next = 0; at < _used; at++)
        {
            if (_places[at].Task is { } task)
                span[next++] = task;
        }
        return tasks;
    }

    /// <summary>Finds a task and its place, for <see cref="Replace"/>. In a table of a million tasks, each lookup by id costs a cache miss.</summary>
    internal TaskRecord? Find(string id, out int at)
    {
        for (at = _byId.First(HashOf(id)); at != Nowhere; at = _byId.Next(at))
        {
            if (_places[at].Task is { } task && task.Id == id)
                return task;
        }
        return null;
    }

    /// <param name="at">See <see cref="TaskChange.Place"/>.</param>
    internal void Put(TaskRecord? old, TaskRecord task, int at = 0)
    {
        if (old is null)
            Add(task);
        else if ((at < _used && ReferenceEquals(_places[at].Task, old)) || Find(task.Id, out at) is not null)
            Replace(at, old, task);
    }

    internal void Replace(int at, TaskRecord old, TaskRecord task)
    {
        ref var place = ref _places[at];
        var slotChanges = old.Slot != task.Slot || (task.Slot == 0 && old.NodeId != task.NodeId);
        if (slotChanges)
            RemoveFromSlot(old, at);
        if (old.NodeId != task.NodeId)
        {
            RemoveFromNode(old, at);
            AddToNode(task, at);
        }
        var before = place.Task!;
        place.Task = task;
        Classify(at, task);
        if (!ServicePlaces.CountTheSame(before, task) && _byService.TryGetValue(task.ServiceId, out var service))
        {
            service.Remove(before);
            service.Add(task);
        }
        if (slotChanges)
            AddToSlot(task, at);
        ClassifyInSlot(at);
    }

    internal void Remove(TaskRecord task)
    {
        if (Find(task.Id, out var at) is null)
            return;
        _byId.Remove(at);
        SetIrregular(at, false);
        RemoveFromSlot(task, at);
        RemoveFromNode(task, at);
        if (_byService.TryGetValue(task.ServiceId, out var service))
        {
            var moved = TakeOut(service.Places, _places[at].InService);
            if (moved != Nowhere)
                _places[moved].InService = _places[at].InService;
            service.Remove(_places[at].Task!);
            if (service.Places.Count == 0)
                _byService.Remove(task.ServiceId);
        }
        _places[at] = new Place { NextInSlot = _free };
        Classify(at, null);
        _free = at;
    }

    private void Classify(int at, TaskRecord? task)
    {
        _unsteady.Set(at, task is { IsSteady: false, IsHistory: false });
        _history.Set(at, task is { IsHistory: true });
        _attached.Set(at, task is { Attachments.Count: > 0 });
        _unassigned.Set(at, task is { State: <= Wire.TaskState.Pending });
    }

    private void ClassifyInSlot(int at) =>
        SetIrregular(at, _places[at].NextInSlot == Nowhere ? !_places[at].Task!.IsSteady : !_places[at].Task!.IsHistory);

    private void SetIrregular(int at, bool isIrregular)
    {
        if (_irregular.Contains(at) == isIrregular || !_byService.TryGetValue(_places[at].Task!.ServiceId, out var service))
            return;
        _irregular.Set(at, isIrregular);
        service.Irregular += isIrregular ? 1 : -1;
    }

    private IEnumerable<TaskRecord> TasksIn(PlaceSet set) => set.Places.Select(at => _places[at].Task!);

    private void Add(TaskRecord task)
    {
        var at = _free;
        if (at != Nowhere)
        {
            _free = _places[at].NextInSlot;
        }
        else
        {
            at = _used++;
            _places.Reach(at);
        }
        _byId.Add(HashOf(task.Id), at);
        _places[at] = new Place { Task = task, NextInSlot = Nowhere };
        Classify(at, task);
        AddToNode(task, at);
        if (task.ServiceId.Length == 0)
            return;
        if (!_byService.TryGetValue(task.ServiceId, out var service))
            _byService[task.ServiceId] = service = new();
        _places[at].InService = service.Places.Count;
        service.Places.Add(at);
        service.Add(task);
        AddToSlot(task, at);
        ClassifyInSlot(at);
    }

    private void AddToNode(TaskRecord task, int at)
    {
        if (task.NodeId.Length == 0)
            return;
        if (!_byNode.TryGetValue(task.NodeId, out var places))
            _byNode[task.NodeId] = places = [];
        _places[at].OnNode = places.Count;
        places.Add(at);
    }

    private void RemoveFromNode(TaskRecord task, int at)
    {
        if (task.NodeId.Length == 0 || !_byNode.TryGetValue(task.NodeId, out var places))
            return;
        var moved = TakeOut(places, _places[at].OnNode);
        if (moved != Nowhere)
            _places[moved].OnNode = _places[at].OnNode;
        if (places.Count == 0)
            _byNode.Remove(task.NodeId);
    }

    private void AddToSlot(TaskRecord task, int at)
    {
        if (task.ServiceId.Length == 0)
            return;
        _places[at].NextInSlot = Nowhere;
        var last = FirstInSlot(task.ServiceId, task.SlotKey);
        _places[at].IsFirstInSlot = last == Nowhere;
        if (last == Nowhere)
        {
            _bySlot.Add(HashOf(task.ServiceId, task.SlotKey), at);
            return;
        }
        while (_places[last].NextInSlot != Nowhere)
            last = _places[last].NextInSlot;
        _places[last].NextInSlot = at;
        ClassifyInSlot(last);
    }

    private void RemoveFromSlot(TaskRecord task, int at)
    {
        if (task.ServiceId.Length == 0)
            return;
        var next = _places[at].NextInSlot;
        if (_places[at].IsFirstInSlot)
        {
            _bySlot.Remove(at);
            if (next == Nowhere)
                return;
            _bySlot.Add(HashOf(task.ServiceId, task.SlotKey), next);
            _places[next].IsFirstInSlot = true;
            return;
        }
        var before = FirstInSlot(task.ServiceId, task.SlotKey);
        while (_places[before].NextInSlot != at)
            before = _places[before].NextInSlot;
        _places[before].NextInSlot = next;
        ClassifyInSlot(before);
    }

    private int FirstInSlot(string serviceId, SlotKey slot)
    {
        var place = _bySlot.First(HashOf(serviceId, slot));
        while (place != Nowhere && !(_places[place].Task is { } task && task.SlotKey == slot && task.ServiceId == serviceId))
            place = _bySlot.Next(place);
        return place;
    }

    private static int HashOf(string id) => id.GetHashCode(StringComparison.Ordinal);

    private static int HashOf(string serviceId, SlotKey slot) => HashCode.Combine(serviceId, slot);

    /// <summary>Removes an item by moving the last one into its place. Returns the moved place, or <see cref="Nowhere"/>.</summary>
    private static int TakeOut(List<int> places, int index)
    {
        var last = places.Count - 1;
        var moved = index == last ? Nowhere : places[last];
        if (moved != Nowhere)
            places[index] = moved;
        places.RemoveAt(last);
        return moved;
    }

    /// <summary>One place of the array, with its task.</summary>
    private struct Place
    {
        /// <summary>Null if the place is free.</summary>
        public TaskRecord? Task;

        /// <summary>The task's index in its node's list.</summary>
        public int OnNode;

        /// <summary>The task's index in its service's list.</summary>
        public int InService;

        /// <summary>The place of the next younger task of the slot, or <see cref="Nowhere"/>.</summary>
        public int NextInSlot;

        public bool IsFirstInSlot;
    }

    private sealed class AllTasks(TaskTable table) : IReadOnlyCollection<TaskRecord>
    {
        public int Count => table.Count;

        public IEnumerator<TaskRecord> GetEnumerator()
        {
            for (var i = 0; i < table._used; i++)
            {
                if (table._places[i].Task is { } task)
                    yield return task;
            }
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }

    private sealed class SomeTasks(TaskTable table, List<int> places) : IReadOnlyCollection<TaskRecord>
    {
        public int Count => places.Count;

        public IEnumerator<TaskRecord> GetEnumerator()
        {
            foreach (var place in places)
                yield return table._places[place].Task!;
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
