using Skep.Leader;
using Skep.Simulation.Mutants;
using Skep.State;

namespace Skep.Simulation.Donors;

/// <summary>Gives an untrusted node the tasks of a trusted one.</summary>
internal class SchedulerIgnoresTrust : BatchChanger
{
    protected override void Change(Batch batch)
    {
        foreach (var nodes in batch.Mutations.Select(mutation => mutation.AssignTasks?.NodeIds))
        {
            if (nodes?.IndexOf("node01") is >= 0 and var index)
                nodes![index] = DonorRun.Untrusted;
        }
    }
}

/// <summary>The dispatcher, too, takes every node for a trusted one.</summary>
internal sealed class DispatcherIgnoresTrust : SchedulerIgnoresTrust
{
    public override IManager SeenByNodes(IManager manager, TimeProvider time) => new WithoutLabels(manager);

    private sealed class WithoutLabels : ManagerWrapper
    {
        public WithoutLabels(IManager manager)
            : base(manager)
        {
            ClusterState Real() => manager.Store.Read(state => state);
            Store.Reset(Real().Clone());
            manager.Store.Subscribe(
                changes => Store.TryTakeOver(new(Real().Version, Real().Time, [.. changes.Select(Strip)])),
                () => Store.Reset(Real().Clone()));
        }

        public override StateStore Store { get; } = new();

        private static Change Strip(Change change) => change is NodeChange { New: { } node } changed
            ? new NodeChange(changed.Old, new(node) { Spec = new(node.Spec) { Annotations = new() } })
            : change;
    }
}

internal sealed class BelievesHostnames : BatchChanger
{
    protected override void Change(Batch batch)
    {
        foreach (var node in batch.Mutations.Select(mutation => mutation.PutNode?.Node).Where(node => node?.Id == DonorRun.Untrusted))
            node!.Description?.Hostname = node.Spec.Annotations.Labels[Docker.NodeTrust.HostnameLabel];
    }
}

/// <summary>docker node update removes the labels of a token.</summary>
internal sealed class LetsTrustBeEdited : BatchChanger
{
    protected override void Change(Batch batch)
    {
        foreach (var mutation in batch.Mutations.Where(mutation => mutation.Saved))
            mutation.PutNode?.Node.Spec.Annotations?.Labels.Clear();
    }
}

/// <summary>The allocator puts an untrusted node into a network.</summary>
internal sealed class AllocatorIgnoresTrust : BatchChanger
{
    protected override void Change(Batch batch)
    {
        foreach (var set in batch.Mutations.Select(mutation => mutation.SetNodeAttachments).Where(set => set?.Attachments.Count > 1).ToList())
        {
            var attachment = new Attachment { NetworkId = set.Attachments[1].NetworkId };
            batch.Mutations.Add(new Mutation { SetNodeAttachments = new() { NodeId = DonorRun.Untrusted, Attachments = { attachment } } });
        }
    }
}

/// <summary>A service that opts in keeps its registry credentials.</summary>
internal sealed class AdmitsCredentials : BatchChanger
{
    protected override void Change(Batch batch)
    {
        foreach (var spec in batch.Mutations.Select(mutation => mutation.PutService?.Service.Spec).OfType<Wire.ServiceSpec>())
            spec.Task.Container.PullOptions = new() { RegistryAuth = DonorClient.Marker("credential") };
    }
}

internal sealed class PromotesDonors : BatchChanger
{
    protected override void Change(Batch batch)
    {
        foreach (var mutation in batch.Mutations.Where(mutation => mutation.Saved))
            mutation.PutNode?.Node.Spec.DesiredRole = Wire.NodeRole.Manager;
    }
}
