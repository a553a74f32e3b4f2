using Google.Protobuf;

namespace Skep.Leader.Errands;

/// <summary>One run of an errand: the state that it sees, and what it may change.</summary>
public sealed class ErrandRun
{
    /// <summary>A log entry holds 16 MiB, and every manager keeps the record in memory.</summary>
    public const int MaxRecordBytes = 1 << 20;

    private readonly string _name;
    private readonly Func<Input, CancellationToken, Task<object?>> _submit;
    private readonly Action<string> _tell;

    internal ErrandRun(string name, StateStore store, Func<Input, CancellationToken, Task<object?>> submit, Action<string> tell, CancellationToken ending) =>
        (_name, Store, _submit, _tell, Ending) = (name, store, submit, tell, ending);

    /// <summary>The committed state.</summary>
    public StateStore Store { get; }

    /// <summary>Cancelled when this manager leads no more.</summary>
    public CancellationToken Ending { get; }

    /// <summary>What an earlier run has left for this one; empty if there was none.</summary>
    public ByteString Record => Store.Read(state => state.ErrandRecords.GetValueOrDefault(_name))?.Content ?? ByteString.Empty;

    /// <summary>Whether all managers know records. During an upgrade, some may not.</summary>
    public bool HasRecord => Store.Read(state => state.SharedFormat) >= Formats.Of(Mutation.KindOneofCase.PutErrandRecord);

    /// <summary>See <see cref="ReportFailure"/>.</summary>
    internal (string Reason, bool IsNew)? Failure { get; private set; }

    /// <summary>Shows the job as failing, as an <see cref="ErrandException"/> does, but does not delay its next run.</summary>
    /// <param name="isNew">Whether it counts as another failure.</param>
    public void ReportFailure(string reason, bool isNew) => Failure = (reason, isNew);

    /// <summary>Replaces the record; an empty one is removed. When this completes, every later leader knows it.</summary>
    public Task RecordAsync(ByteString content) => SubmitAsync(new RecordErrand(new ErrandRecord { Id = _name, Content = content }));

    /// <summary>Sends an input to this term's loop, and waits until its changes are committed. No later term takes it.</summary>
    /// <exception cref="ControlException">The input was refused, or its outcome is unknown.</exception>
    /// <exception cref="LeadershipLostException">This manager leads no more.</exception>
    public async Task<TReply> SubmitAsync<TReply>(Input<TReply> input) => (TReply)(await _submit(input, Ending))!;

    /// <summary>Says how far it is: "2 of 5 volumes are copied". People see it until a later run has nothing to say.</summary>
    public void Tell(string progress) => _tell(progress);
}
