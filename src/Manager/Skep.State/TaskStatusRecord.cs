using Google.Protobuf.WellKnownTypes;

namespace Skep.State;

/// <summary>The last observed status of a task, immutable. It takes 96 bytes, the wire's message takes 370, and every task has one.</summary>
/// <remarks>
/// The fields hold the status of a normal running container. If the fields cannot reproduce a status exactly, the message itself is kept. This happens with
/// published ports, an id that is not 64 lower-case hexadecimal digits, or fields of later versions.
/// </remarks>
public sealed class TaskStatusRecord
{
    private const int NoTime = -1; // nanoseconds are never negative

    private readonly Wire.TaskStatus? _whole;
    private readonly ContainerId _container;
    private readonly long _seconds;
    private readonly int _nanos = NoTime;
    private readonly int _pid;
    private readonly int _exitCode;

    /// <param name="status">The record owns the message from now on.</param>
    public TaskStatusRecord(Wire.TaskStatus status)
        : this(status, status.Message, status.Err)
    {
    }

    /// <summary>Shares equal texts with the statuses of other tasks.</summary>
    internal TaskStatusRecord(Wire.TaskStatus status, SharedTexts texts)
        : this(status, texts.Of(status.Message), texts.Of(status.Err))
    {
    }

    private TaskStatusRecord(Wire.TaskStatus status, string message, string error)
    {
        State = status.State;
        Message = message;
        Err = error;
        if (status.Timestamp is { } time)
            (_seconds, _nanos) = (time.Seconds, time.Nanos);
        if (status.Container is { } container)
            (_container, _pid, _exitCode) = (ContainerId.Parse(container.ContainerId), container.Pid, container.ExitCode);
        if (!FromFields(new(), status.Container?.ContainerId).Equals(status))
            _whole = status;
    }

    public Wire.TaskState State { get; }

    public string Message { get; }

    /// <summary>The task's error; empty if there is none.</summary>
    public string Err { get; }

    /// <summary>The time at which a manager received the status; null if the status does not say it.</summary>
    public DateTimeOffset? AppliedAt => _whole?.AppliedAt?.ToDateTimeOffset();

    /// <summary>The status as it was reported. The caller owns the message and may change it.</summary>
    public Wire.TaskStatus ToWire() => _whole?.Clone() ?? FromFields(new());

    /// <summary>The status as it was reported, only for writing. The caller must not change it.</summary>
    /// <param name="room">A message that may be filled and returned. It can be reused for the next status.</param>
    internal Wire.TaskStatus ToWire(Wire.TaskStatus room) => _whole ?? FromFields(room);

    /// <summary>True if the status has the same content as this record.</summary>
    public bool Says(Wire.TaskStatus status) => State == status.State && (_whole ?? FromFields(new())).Equals(status);

    /// <param name="containerId">Its text, if the caller has it already.</param>
    private Wire.TaskStatus FromFields(Wire.TaskStatus status, string? containerId = null)
    {
        (status.State, status.Message, status.Err) = (State, Message, Err);
        status.Timestamp = _nanos == NoTime ? null : Filled(status.Timestamp ?? new());
        status.Container = _container.IsEmpty ? null : Filled(status.Container ?? new(), containerId ?? _container.ToString());
        return status;
    }

    private Timestamp Filled(Timestamp time)
    {
        (time.Seconds, time.Nanos) = (_seconds, _nanos);
        return time;
    }

    private Wire.ContainerStatus Filled(Wire.ContainerStatus container, string id)
    {
        (container.ContainerId, container.Pid, container.ExitCode) = (id, _pid, _exitCode);
        return container;
    }
}
