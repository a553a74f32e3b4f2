namespace Skep.Leader.Allocation;

/// <summary>
/// Gives every network its subnets, every service its endpoint, every node its load-balancer addresses, and every new task its addresses; the task then becomes
/// PENDING. A failed allocation is tried again when something becomes free, and the waiting tasks show the reason. The rules and texts are SwarmKit's
/// (manager/allocator) and libnetwork's (cnmallocator).
/// </summary>
public sealed class AllocationRule : IIndexingRule
{
    private readonly AllocationLedger _ledger;
    private readonly Action<string> _noteNode;
    private readonly NodeNetworks _nodeNetworks = new();
    private readonly WorkSet<string> _networks = new();
    private readonly WorkSet<string> _services = new();
    private readonly WorkSet<string> _nodes = new();
    private readonly WorkSet<string> _tasks = new();

    /// <summary>Tasks of small services, which go before the others.</summary>
    private readonly WorkSet<string> _fewTasks = new();

    /// <summary>Why a network or service could not be allocated, by its id.</summary>
    private readonly Dictionary<string, string> _failedNetworks = [];
    private readonly Dictionary<string, string> _failedServices = [];

    /// <summary>Waiting tasks by the id of the network or service that they wait for, and waiting nodes by network.</summary>
    private readonly Dictionary<string, WorkSet<string>> _waitingTasks = [];
    private readonly Dictionary<string, WorkSet<string>> _waitingNodes = [];

    /// <summary>The number of addresses that became free, by network. Only networks with waiting tasks or nodes are in it.</summary>
    private readonly Dictionary<string, int> _freed = [];

    /// <summary>Networks whose free addresses this turn keeps for nodes, so that thousands of tasks need not count them again.</summary>
    private readonly HashSet<string> _full = [];

    private ClusterState _state = new();
    private InheritedTasks _inherited = new([]);

    /// <summary>The ingress network is created only with the cluster. A new leader must not: an operator may have removed it.</summary>
    private bool _isNewCluster;
    private bool _lacksPredefined;

    public AllocationRule() => (_ledger, _noteNode) = (new AllocationLedger(OnAddressFreed, RetryServices), _nodes.Add);

    public bool HasWork =>
        _isNewCluster || _lacksPredefined || _networks.Count > 0 || _services.Count > 0 || _nodes.Count > 0
        || _tasks.Count > 0 || _fewTasks.Count > 0 || _freed.Count > 0 || _inherited.Any;

    public void Index(ClusterState state)
    {
        _state = state;
        _ledger.Rebuild(state);
        foreach (var task in state.Tasks.Attached)
            _nodeNetworks.Update(null, task, static _ => { });
    }

    public void Follow(Change change)
    {
        _ledger.Update(change);
        if (change is TaskChange task)
            _nodeNetworks.Update(task.Old, task.New, static _ => { });
    }

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        _ledger.BeginTerm();
        _lacksPredefined = state.Cluster is not null;
        // Objects are taken by age, so that equal states lead to equal decisions.
        foreach (var network in state.Networks.Values.OrderBy(n => n.Meta.Version.Index).ThenBy(n => n.Id, StringComparer.Ordinal))
            _networks.Add(network.Id);
        foreach (var service in state.Services.Values.OrderBy(s => s.Meta.Version.Index).ThenBy(s => s.Id, StringComparer.Ordinal))
            _services.Add(service.Id);
        foreach (var nodeId in state.Nodes.Keys.Order(StringComparer.Ordinal))
            _nodes.Add(nodeId);
        _inherited = new(state.Tasks.ListUnassigned());
        ReadInherited();
    }

    public void Note(Change change)
    {
        _ledger.Update(change);
        switch (change)
        {
            case ClusterChange cluster: NoteCluster(cluster.Old, cluster.New); break;
            case NetworkChange network: NoteNetwork(network.Old, network.New); break;
            case ServiceChange service: NoteService(service.Old, service.New); break;
            case NodeChange { New: { } node, Old: var old } when (old?.Owner, old?.IsTrusted()) != (node.Owner, node.IsTrusted()):
                _nodes.Add(node.Id);
                break;
            case TaskChange task: NoteTask(task.Old, task.New); break;
        }
    }

    public void Run(Turn turn)
    {
        if (_isNewCluster)
            DefaultNetworks.CreateIngress(turn, owner: "");
        if (_lacksPredefined)
            DefaultNetworks.CreatePredefined(turn);
        _isNewCluster = false;
        _lacksPredefined = false;
        _full.Clear();
        ReadInherited();
        GiveFreedAddresses();
        while (!turn.Exhausted && _networks.TryTake(out var id))
            AllocateNetwork(turn, id);
        while (!turn.IsExhausted(forSmall: true) && _services.TryTake(out var id))
            AllocateService(turn, id);
        AllocateNodes(turn);
        while (!turn.IsExhausted(forSmall: true) && _fewTasks.TryTake(out var id))
            AllocateTask(turn, id);
        while (!turn.Exhausted && _tasks.TryTake(out var id))
            AllocateTask(turn, id);
        // A plain container's attachment is assigned in this turn, and fails unless its node has an address by then.
        AllocateNodes(turn);
    }

    private void AllocateNodes(Turn turn)
    {
        while (!turn.Exhausted && _nodes.TryTake(out var id))
            AllocateNode(turn, id);
    }

    private void NoteCluster(Wire.Cluster? old, Wire.Cluster cluster)
    {
        _isNewCluster |= old is null;
        _lacksPredefined |= old is null;
        if (old is not null && !old.DefaultAddressPool.Equals(cluster.DefaultAddressPool))
            RetryNetworks();
    }

    private void NoteNetwork(Wire.Network? old, Wire.Network? network)
    {
        if (network is not null)
        {
            _networks.Add(network.Id);
            return;
        }
        _failedNetworks.Remove(old!.Id);
        _waitingNodes.Remove(old.Id);
        Wake(_waitingTasks, old.Id, _tasks);
        RetryNetworks();
        foreach (var node in _state.Nodes.Values)
        {
            if (node.Attachments.Any(a => a.Network?.Id == old.Id))
                _nodes.Add(node.Id);
        }
    }

    private void NoteService(Wire.Service? old, Wire.Service? service)
    {
        if (service is not null)
        {
            _services.Add(service.Id);
            return;
        }
        _failedServices.Remove(old!.Id);
        _waitingTasks.Remove(old.Id);
    }

    private void NoteTask(TaskRecord? old, TaskRecord? task)
    {
        _nodeNetworks.Update(old, task, _noteNode);
        // If the task came to a node that has an address already, the one that was kept for its node is free.
        if (old is { NodeId.Length: 0, Attachments.Count: > 0 } && task is not { NodeId.Length: 0 })
        {
            foreach (var attachment in old.Attachments.Where(attachment => _waitingTasks.ContainsKey(attachment.NetworkId)))
                _freed[attachment.NetworkId] = _freed.GetValueOrDefault(attachment.NetworkId) + 1;
        }
        if (old is null && task is not null && IsNew(task))
            AddNew(task);
    }

    private void ReadInherited()
    {
        foreach (var task in _inherited.TakeSome().Where(IsNew))
            AddNew(task);
    }

    private void AddNew(TaskRecord task) => (SmallServices.Has(_state, task) ? _fewTasks : _tasks).Add(task.Id);

    private static bool IsNew(TaskRecord task) => task.State == Wire.TaskState.New;

    private void OnAddressFreed(string networkId)
    {
        if (_waitingTasks.ContainsKey(networkId) || _waitingNodes.ContainsKey(networkId))
            _freed[networkId] = _freed.GetValueOrDefault(networkId) + 1;
        RetryServices();
    }

    private void RetryNetworks()
    {
        foreach (var id in _failedNetworks.Keys)
            _networks.Add(id);
    }

    private void RetryServices()
    {
        foreach (var id in _failedServices.Keys)
            _services.Add(id);
    }

    // At most as many waiting tasks, and as many nodes, are woken as there are free addresses. If 70,000 tasks wait for a /24, the others would try in vain.
    private void GiveFreedAddresses()
    {
        foreach (var (networkId, count) in _freed)
        {
            Wake(_waitingNodes, networkId, _nodes, count);
            Wake(_waitingTasks, networkId, _tasks, count);
        }
        _freed.Clear();
    }

    private void Wake(Dictionary<string, WorkSet<string>> waiting, string key, WorkSet<string> target, int count = int.MaxValue)
    {
        if (!waiting.TryGetValue(key, out var queue))
            return;
        while (count > 0 && queue.TryTake(out var id))
        {
            // A task that is gone must not use up the chance of another.
            if (ReferenceEquals(waiting, _waitingTasks) && _state.Tasks.Find(id) is not { State: Wire.TaskState.New, DesiredState: <= Wire.TaskState.Complete })
                continue;
            target.Add(id);
            count--;
        }
        if (queue.Count == 0)
            waiting.Remove(key);
    }

    private static void Wait(Dictionary<string, WorkSet<string>> waiting, string key, string id)
    {
        if (!waiting.TryGetValue(key, out var queue))
            waiting[key] = queue = new WorkSet<string>();
        queue.Add(id);
    }

    private void AllocateNetwork(Turn turn, string id)
    {
        if (!turn.State.Networks.TryGetValue(id, out var network))
            return;
        try
        {
            if (!NetworkKinds.IsAllocated(network))
                turn.Emit(new Mutation { PutNetwork = new PutNetwork { Network = NetworkAllocator.Allocate(network, turn.State.Cluster, _ledger) } });
        }
        catch (AllocationException e)
        {
            var allocated = turn.State.Networks.Values.Where(NetworkKinds.IsAllocatedOverlay);
            var holders = e.IsPoolFull
                ? $": {new AddressPool(turn.State.Cluster).HoldersFor(network.Spec.Annotations, allocated)}"
                : "";
            Fail(_failedNetworks, id, e.Message + holders);
            return;
        }
        _failedNetworks.Remove(id);
        Wake(_waitingTasks, id, _tasks);
        RetryServices();
        var owner = network.Spec.Annotations.Namespace;
        if (_ledger.IngressOf(owner) != id)
            return;
        foreach (var nodeId in turn.State.Nodes.Values.Where(node => node.Owner == owner).Select(node => node.Id).Order(StringComparer.Ordinal))
            _nodes.Add(nodeId);
    }

    private void AllocateService(Turn turn, string id)
    {
        if (!turn.State.Services.TryGetValue(id, out var service))
            return;
        try
        {
            foreach (var network in NetworkKinds.Of(service.Spec))
                RequireAllocated(network.Target);
            var endpoint = EndpointAllocator.Allocate(service, _ledger);
            if (!Equals(endpoint, service.Endpoint))
            {
                var changed = service.Clone();
                changed.Endpoint = endpoint;
                turn.Emit(new Mutation { PutService = new PutService { Service = changed } });
            }
        }
        catch (AllocationException e)
        {
            Fail(_failedServices, id, e.Message);
            return;
        }
        _failedServices.Remove(id);
        Wake(_waitingTasks, id, _tasks);
    }

    private void Fail(Dictionary<string, string> reasons, string id, string reason)
    {
        // The waiting tasks must show the present reason.
        if (reasons.GetValueOrDefault(id) != reason)
            Wake(_waitingTasks, id, _tasks);
        reasons[id] = reason;
    }

    private void RequireAllocated(string networkId)
    {
        if (!_state.Networks.TryGetValue(networkId, out var network))
            throw new AllocationException($"network {networkId} not found");
        if (!NetworkKinds.IsAllocated(network))
            throw new AllocationException($"network {networkId} is not allocated{Because(_failedNetworks, networkId)}");
    }

    private void AllocateNode(Turn turn, string id)
    {
        if (!turn.State.Nodes.TryGetValue(id, out var node) || !node.IsTrusted())
            return;
        var ingress = _ledger.IngressOf(node.Owner);
        var wanted = _nodeNetworks.Of(id).Where(n => n != ingress && _ledger.AddressesOf(n) is not null).Order(StringComparer.Ordinal).ToList();
        if (ingress is not null)
            wanted.Insert(0, ingress);
        var kept = node.Attachments.Where(a => a.Addresses.Count > 0 && wanted.Contains(a.Network?.Id ?? "")).ToList();
        var set = new SetNodeAttachments { NodeId = id };
        set.Attachments.Add(kept.Select(a => new Attachment { NetworkId = a.Network.Id, Addresses = { a.Addresses } }));
        foreach (var networkId in wanted.Where(n => !kept.Exists(a => a.Network.Id == n)))
        {
            if (_ledger.AddressesOf(networkId)!.TakeNext() is { } address)
                set.Attachments.Add(new Attachment { NetworkId = networkId, Addresses = { address } });
            else
                Wait(_waitingNodes, networkId, id);
        }
        if (kept.Count != node.Attachments.Count || set.Attachments.Count != kept.Count)
            turn.Emit(new Mutation { SetNodeAttachments = set });
    }

    private void AllocateTask(Turn turn, string id)
    {
        if (turn.State.Tasks.Find(id) is not { State: Wire.TaskState.New, DesiredState: <= Wire.TaskState.Complete } task)
            return;
        var service = turn.State.Services.GetValueOrDefault(task.ServiceId);
        // Another rule removes the tasks of a removed service.
        if (service is null && task.ServiceId.Length > 0)
            return;
        if (service is not null && _failedServices.ContainsKey(service.Id))
        {
            Wait(_waitingTasks, service.Id, id);
            turn.Explain(task, $"service {service.Id} to which task {id} belongs has pending allocations{Because(_failedServices, service.Id)}");
            return;
        }
        var allocate = new AllocateTask { TaskId = id };
        foreach (var (networkId, asked) in NetworksOf(task, service))
        {
            if (!turn.State.Networks.TryGetValue(networkId, out var network))
                continue;
            if (Attach(task, network, asked, out var failure) is { } attachment)
            {
                allocate.Attachments.Add(attachment);
                continue;
            }
            foreach (var taken in allocate.Attachments.Where(a => a.Addresses.Count > 0))
                _ledger.AddressesOf(taken.NetworkId)?.Release(taken.Addresses[0]);
            Wait(_waitingTasks, networkId, id);
            turn.Explain(task, NetworkKinds.IsAllocated(network)
                ? $"network {network.Spec.Annotations.Name}: {failure}"
                : $"network {networkId} attached to task {id} not allocated yet{Because(_failedNetworks, networkId)}");
            return;
        }
        turn.Emit(new Mutation { AllocateTask = allocate });
    }

    private Attachment? Attach(TaskRecord task, Wire.Network network, string asked, out string failure)
    {
        failure = "";
        if (!NetworkKinds.IsAllocated(network))
            return null;
        if (_ledger.AddressesOf(network.Id) is not { } addresses)
            return new Attachment { NetworkId = network.Id };
        if (!addresses.HasIpv4)
        {
            failure = $"engines need an IPv4 subnet, and it has only {addresses}";
            return null;
        }
        // Only the nodes of its tasks need addresses. Counting those takes a pass over all nodes.
        if (addresses.Free <= Math.Min(_state.Nodes.Count, addresses.Taken + 1) && !HasRoomFor(task, network.Id, addresses))
        {
            failure = $"no free address in {addresses}";
            return null;
        }
        var isTaken = false;
        if ((asked.Length > 0 ? addresses.Take(asked, out isTaken) : addresses.TakeNext()) is { } address)
            return new Attachment { NetworkId = network.Id, Addresses = { address } };
        failure = isTaken ? $"the address {asked} is in use" : asked.Length > 0 ? $"the address {asked} is not in {addresses}" : $"no free address in {addresses}";
        return null;
    }

    /// <summary>Keeps addresses back for the nodes: tasks that took the last ones could not start anywhere.</summary>
    private bool HasRoomFor(TaskRecord task, string networkId, NetworkAddresses addresses)
    {
        if (addresses.Free == 0 || (task.NodeId.Length == 0 && _full.Contains(networkId)))
            return false;
        if (addresses.Free > _nodeNetworks.Needed(_state, networkId, task))
            return true;
        if (task.NodeId.Length == 0)
            _full.Add(networkId);
        return false;
    }

    /// <summary>The networks of a task, each with the requested address; empty: any address.</summary>
    private IEnumerable<(string NetworkId, string Asked)> NetworksOf(TaskRecord task, Wire.Service? service)
    {
        if (service is not null && NetworkKinds.NeedsIngress(service.Spec) && _ledger.IngressOf(service) is { } ingress)
            yield return (ingress, "");
        foreach (var network in NetworkKinds.Of(task.Spec.Spec, service?.Spec))
            yield return (network.Target, network.Addresses.FirstOrDefault() ?? "");
    }

    private static string Because(Dictionary<string, string> reasons, string id) => reasons.TryGetValue(id, out var reason) ? $": {reason}" : "";
}
