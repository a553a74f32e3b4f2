namespace Skep.Leader.Control;

/// <summary>Refusals that many calls share, with the stock manager's messages.</summary>
internal static class Refusals
{
    public static ControlException InvalidArgument(string message = "invalid argument") => new(ControlError.InvalidArgument, message);

    public static ControlException FailedPrecondition(string message) => new(ControlError.FailedPrecondition, message);

    public static ControlException Unimplemented(string message) => new(ControlError.Unimplemented, message);

    public static ControlException AlreadyExists(string message) => new(ControlError.AlreadyExists, message);

    public static ControlException NotFound(string kind, string id) => new(ControlError.NotFound, $"{kind} {id} not found");

    /// <summary>Refuses a change if somebody has saved the object since the caller read it, so that no caller overwrites a change it has not seen. What the managers noted meanwhile does not count.</summary>
    public static void ThrowIfOutOfSequence(Wire.Version? seen, Wire.Meta present)
    {
        if (seen is null)
            throw InvalidArgument();
        var savedAt = present.SavedAt != 0 ? present.SavedAt : present.Version.Index;
        if (seen.Index < savedAt || seen.Index > present.Version.Index)
            throw new ControlException(ControlError.OutOfSequence, "update out of sequence");
    }
}
