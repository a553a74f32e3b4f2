namespace Skep.Cron;

/// <summary>
/// A date must match both the day of the month and the day of the week if either field is a wildcard, and otherwise
/// one of them. Implementations differ in what counts as a wildcard.
/// </summary>
public enum DayRule
{
    /// <summary>As in a crontab: any field that begins with <c>*</c>, including <c>*/2</c>.</summary>
    Vixie,

    /// <summary>As in robfig/cron, which swarm-cronjob uses: a list with a <c>*</c> that has no step above 1.</summary>
    Robfig,
}
