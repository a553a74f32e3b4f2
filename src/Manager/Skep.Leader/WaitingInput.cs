namespace Skep.Leader;

/// <summary>An input and the pending answer for its caller.</summary>
internal sealed class WaitingInput(Input input)
{
    public Input Input { get; } = input;

    public TaskCompletionSource<object?> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Give(Answer answer)
    {
        if (answer.Refusal is { } refusal)
            Done.TrySetException(refusal);
        else
            Done.TrySetResult(answer.Value);
    }
}
