namespace Skep.Docker;

/// <summary>Why the leader leaves a killed command's work to a person. The names are stored in releases.</summary>
public enum RecoveryDoubt
{
    None,
    NoStamp,
    Revoked,
    OldRecord,
    ClusterRestored,
    Paused,
    GitOps,
    FirstDeployment,
    Takeover,
    Addon,

    /// <summary>What ran before the release was itself half a release.</summary>
    EarlierRelease,
    TooLarge,
    Migration,
    ReplacedData,
    NewImage,
    NewStorage,

    /// <summary>Somebody has changed the project in a way that a rollback would overwrite or collide with.</summary>
    ChangedSince,
    NotAllowed,
    Failed,
}

public static class RecoveryDoubts
{
    /// <summary>A clause that follows "because".</summary>
    public static string Reason(this RecoveryDoubt doubt) => doubt switch
    {
        RecoveryDoubt.NoStamp => "no manager has recorded whose command it was",
        RecoveryDoubt.Revoked => "the command's credential was revoked or replaced, or has expired",
        RecoveryDoubt.OldRecord => "the command was from a skep before 0.5.0",
        RecoveryDoubt.ClusterRestored => "the cluster was restored from a backup since",
        RecoveryDoubt.Paused => "automation is paused",
        RecoveryDoubt.GitOps => "GitOps will deploy that commit again",
        RecoveryDoubt.FirstDeployment => "nothing ran before it",
        RecoveryDoubt.Takeover => "it was taking the project over from docker compose, whose containers may be stopped",
        RecoveryDoubt.Addon => "an older version of an add-on may not read what a newer one has stored",
        RecoveryDoubt.EarlierRelease => "the release before it was interrupted too",
        RecoveryDoubt.TooLarge => "the former specs were too large to record",
        RecoveryDoubt.Migration => "a job of it has started, and may have changed data",
        RecoveryDoubt.ReplacedData => "a volume's data was replaced or moved",
        RecoveryDoubt.NewImage => "a new image has started on a volume, and may have changed its data",
        RecoveryDoubt.NewStorage => "a service has started on other storage, and may have written there",
        RecoveryDoubt.ChangedSince => "somebody has changed its services since",
        RecoveryDoubt.NotAllowed => "the command's credential is not allowed to do that",
        _ => "its one attempt has failed",
    };
}
