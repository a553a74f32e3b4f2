namespace Skep.Leader.Errands;

/// <summary>What errands leave in the state.</summary>
internal static class ErrandInputs
{
    public static void Record(Turn turn, ErrandRecord record)
    {
        if (record.Content.Length > ErrandRun.MaxRecordBytes)
            throw new ControlException(ControlError.InvalidArgument,
                $"a record of {record.Content.Length} bytes is too large, the limit is {ErrandRun.MaxRecordBytes}");
        if (!record.Content.IsEmpty)
            turn.Emit(new Mutation { PutErrandRecord = new PutErrandRecord { Record = record } });
        else if (turn.State.ErrandRecords.ContainsKey(record.Id))
            turn.Emit(new Mutation { RemoveErrandRecord = new RemoveObject { Id = record.Id } });
    }
}
