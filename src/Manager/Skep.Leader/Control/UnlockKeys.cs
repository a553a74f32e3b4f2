using Google.Protobuf;

namespace Skep.Leader.Control;

/// <summary>The cluster's unlock key. It is created when autolock is turned on, removed when it is turned off, and replaced on request.</summary>
internal static class UnlockKeys
{
    /// <summary>Changes the keys as the new spec says. With autolock off there is no key to rotate, and the request is ignored, as in stock Docker.</summary>
    public static void Update(Turn turn, Wire.Cluster cluster, bool rotate)
    {
        var present = cluster.UnlockKeys.FirstOrDefault(key => key.Subsystem == Wire.UnlockKey.Subsystem);
        var wanted = cluster.Spec.EncryptionConfig.AutoLockManagers;
        if (present is not null && wanted && !rotate)
            return;
        if (present is not null)
            cluster.UnlockKeys.Remove(present);
        if (wanted)
            cluster.UnlockKeys.Add(New(turn.Ids.NextBytes(Wire.UnlockKey.Bytes)));
    }

    private static Wire.EncryptionKey New(byte[] key) => new() { Subsystem = Wire.UnlockKey.Subsystem, Key = ByteString.CopyFrom(key) };
}
