using System.Globalization;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Rebalancing;

/// <summary>Processors and bytes of memory.</summary>
public readonly record struct Amount(double Cores, double Memory)
{
    internal Amount Plus(Amount other, int times = 1) => new(Cores + (times * other.Cores), Memory + (times * other.Memory));

    internal Amount AtLeast(Amount other) => new(Math.Max(Cores, other.Cores), Math.Max(Memory, other.Memory));
}

/// <summary>A node as it will be after the moves that are planned so far. Its load is the share that tasks take of its processors or of its memory, whichever is larger.</summary>
/// <param name="used">What tasks and nodes use, by their ids.</param>
internal sealed class WeighedNode(NodeLoad room, int index, IReadOnlyDictionary<string, Amount> used)
{
    /// <summary>What is measured varies, so this part of it is no reason to move.</summary>
    private const double Noise = 0.2;

    private const double Rounding = 1e-9;
    private const double Full = 0.9;

    /// <summary>Every task weighs at least this. So tasks that reserve and use nothing are spread by their number.</summary>
    private static readonly Amount s_least = new(0.05, 64 << 20);

    private readonly Amount _size = room.Node.Description?.Resources is { NanoCpus: > 0, MemoryBytes: > 0 } size ? AmountOf(size) : new(1, 1 << 30);
    private Amount _weight;
    private Amount _unmeasured;
    private Amount _taken;

    /// <summary>Tasks that leave stay in it: moves run side by side, and none may need the room that another one frees.</summary>
    public NodeLoad Room => room;

    public int Index => index;

    public string Name => room.Node.Description is { Hostname.Length: > 0 } description ? description.Hostname : room.Node.Id;

    public int Tasks { get; private set; }

    /// <summary>Those of its tasks that packing places.</summary>
    public int ReservingTasks { get; private set; }

    public Amount Size => _size;

    /// <summary>What its tasks weigh, or reserve if that is more. Only the reservations include those of jobs.</summary>
    public Amount Weight => IsBusy ? _size
        : _weight.AtLeast(new((room.Size.NanoCpus - room.FreeCpus) / 1e9, room.Size.MemoryBytes - room.FreeMemory));

    public List<TaskRecord> Movable { get; } = [];

    public double Load => ShareOf(_weight);

    /// <summary>A task leaves only for a node that stays below this load.</summary>
    public double CertainLoad => Load - (Noise * (Load - ShareOf(_unmeasured))) - Rounding;

    /// <summary>Whether its agent says that it has nothing to spare, whatever runs there.</summary>
    public bool IsBusy => ShareOf(used.GetValueOrDefault(room.Node.Id)) > Full;

    public Amount WeightOf(TaskRecord task) => TakenBy(task).AtLeast(s_least);

    public double LoadWith(TaskRecord task) => ShareOf(_weight.Plus(WeightOf(task)));

    /// <summary>Whether the task fits by what is measured too. The least weight does not count, since the scheduler ignores it.</summary>
    public bool Bears(TaskRecord task) => ShareOf(_taken.Plus(TakenBy(task))) <= 1 + Rounding;

    public void Count(TaskRecord task, int sign)
    {
        Tasks += sign;
        ReservingTasks += task.Slot > 0 && Packing.PackingScore.Reserves(task.Spec.Spec) ? sign : 0;
        _taken = _taken.Plus(TakenBy(task), sign);
        _weight = _weight.Plus(WeightOf(task), sign);
        _unmeasured = _unmeasured.Plus(AmountOf(task.Spec.Spec.Resources?.Reservations).AtLeast(s_least), sign);
    }

    public string Describe() => $"{Name} had {Tasks} {(Tasks == 1 ? "task" : "tasks")}{(ShareOf(_taken) < 0.01 ? "" : string.Create(CultureInfo.InvariantCulture, $" and was {ShareOf(_taken) * 100:0} % full"))}";

    private static Amount AmountOf(Wire.Resources? resources) => resources is null ? default : new(resources.NanoCpus / 1e9, resources.MemoryBytes);

    private Amount TakenBy(TaskRecord task) => AmountOf(task.Spec.Spec.Resources?.Reservations).AtLeast(used.GetValueOrDefault(task.Id));

    private double ShareOf(Amount amount) => Math.Max(amount.Cores / _size.Cores, amount.Memory / _size.Memory);
}
