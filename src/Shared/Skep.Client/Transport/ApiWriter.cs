using System.Collections.Immutable;
using Skep.Docker;

namespace Skep.Client.Transport;

/// <summary>Makes each write take effect once, though its request or its answer may be lost.</summary>
/// <remarks>
/// Names and versions keep a write from taking effect twice, so the identical request is sent again. If that is refused,
/// the first one can no longer commit, and the object shows whether it has. Reading any earlier would be a race.
/// </remarks>
internal sealed class ApiWriter(ApiConnection connection, Retries retries)
{
    private ImmutableList<IHeldLease> _leases = [];

    public void Hold(IHeldLease lease) => ImmutableInterlocked.Update(ref _leases, leases => leases.Add(lease));

    public void Drop(IHeldLease lease) => ImmutableInterlocked.Update(ref _leases, leases => leases.Remove(lease));

    /// <param name="findAnswer">
    /// Reads the object, and returns the answer that was lost, or null if the write has not taken effect. Without it, a
    /// POST is sent again only if it is idempotent or was not sent.
    /// </param>
    /// <returns>The answer's text.</returns>
    public async Task<string> SendAsync(ApiCall call, Func<Task<string?>>? findAnswer, CancellationToken cancellation)
    {
        if (call.IsForOneHost)
            return await connection.SendAsync(call, ReadAsync, cancellation);
        var (isRepeat, mayHaveWritten) = (false, false);

        bool IsRepeatable(Exception failure)
        {
            isRepeat = true;
            mayHaveWritten |= !RetryPolicy.IsUnsent(failure);
            return !mayHaveWritten || findAnswer is not null || call.IsIdempotent;
        }

        try
        {
            return await retries.RunAsync(() => SendUnderLeasesAsync(call, isRepeat, cancellation), IsRepeatable, cancellation);
        }
        catch (DockerException e) when (e.IsNotFound && isRepeat && call.Method == HttpMethod.Delete)
        {
            return "";
        }
        catch (DockerConnectionException e) when (mayHaveWritten && call.IsChange)
        {
            throw new DockerConnectionException($"{e.Message}. The last request may have taken effect", e.IsRefused);
        }
        catch (DockerException e) when (mayHaveWritten && findAnswer is not null && !RetryPolicy.IsOutage(e))
        {
            if (await findAnswer() is { } answer)
                return answer;
            throw;
        }
    }

    private async Task<string> SendUnderLeasesAsync(ApiCall call, bool isRepeat, CancellationToken cancellation)
    {
        var leases = _leases;
        try
        {
            // Stock managers and those of 0.4.0 do not check the tokens.
            foreach (var lease in isRepeat ? leases : [])
                await lease.KeepAsync(cancellation);
            var tokens = LeaseToken.ToHeader(leases.Select(lease => lease.Token));
            return await connection.SendAsync(call with { Leases = tokens }, ReadAsync, cancellation);
        }
        catch (CommandException e) when (e is LeaseLostException or DockerException { Error: DockerError.StaleLease })
        {
            // Other work on this connection may just have released its own lease.
            return leases.TrueForAll(_leases.Contains)
                ? throw new LeaseLostException(e.Message)
                : await SendUnderLeasesAsync(call, isRepeat, cancellation);
        }
    }

    private static async Task<string> ReadAsync(HttpContent answer, CancellationToken cancellation)
    {
        using (answer)
            return await answer.ReadAsStringAsync(cancellation);
    }
}
