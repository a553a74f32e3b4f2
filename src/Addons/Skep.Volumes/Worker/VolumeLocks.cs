namespace Skep.Volumes.Worker;

/// <summary>Lock files in a folder that the helpers of a node share. Without that folder, nothing is locked.</summary>
internal sealed class VolumeLocks(string root) : IDisposable
{
    private static readonly TimeSpan LockTimeout = TimeSpan.FromMinutes(5);

    private readonly Dictionary<string, FileStream> _locks = [];

    /// <summary>Keeps other helpers that can change the volume waiting, until this one ends.</summary>
    public void Lock(string volume)
    {
        for (var began = TimeProvider.System.GetTimestamp(); !_locks.ContainsKey(volume) && Directory.Exists(root); Thread.Sleep(100))
        {
            try
            {
                _locks[volume] = new($"{root}/.{volume}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
                return;
            }
            catch (IOException) when (File.Exists($"{root}/.{volume}.lock") && TimeProvider.System.GetElapsedTime(began) < LockTimeout)
            {
                // Another helper has it.
            }
        }
    }

    public void Dispose()
    {
        foreach (var file in _locks.Values)
            file.Dispose();
    }
}
