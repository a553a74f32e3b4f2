using Skep.Docker.Access;
using Skep.Wire;
using static Skep.Leader.Permissions.Permission;

namespace Skep.Leader.Permissions;

/// <summary>
/// Says what each role may write. Every field and label has an <see cref="Impact"/>, and every impact a row here.
/// Viewers write nothing, and admins anything outside the namespaces.
/// </summary>
public static partial class PermissionTable
{
    public static Row RowOf(Impact impact) => impact switch
    {
        Impact.None => new(Deployer: Yes, Team: Yes, Namespace: Yes, Operator: Yes),
        Impact.Reference => new(Deployer: IfGranted, Team: Yes, Namespace: Yes, Operator: Yes),
        Impact.HostMounts => new(Deployer: No, Team: IfAllowed, Namespace: IfAllowed, Operator: No, Reach.HostMounts),
        Impact.HostNetwork => new(Deployer: No, Team: IfAllowed, Namespace: IfAllowed, Operator: No, Reach.HostNetwork),
        Impact.Privileged => new(Deployer: No, Team: IfAllowed, Namespace: IfAllowed, Operator: No, Reach.Privileged),
        Impact.PlainHostMount => RowOf(Impact.HostMounts) with { Deployer = IfGranted },
        Impact.RemoteLogs => RowOf(Impact.HostNetwork) with { Deployer = IfGranted },
        Impact.Kernel => new(Deployer: No, Team: IfAllowed, Namespace: IfAllowed, Operator: No, Reach.Privileged),
        Impact.VolumeTemplate => new(Deployer: No, Team: Yes, Namespace: Yes, Operator: No),
        Impact.ManagerNetwork => new(Deployer: IfGranted, Team: No, Namespace: No, Operator: No),
        Impact.AllProjects => new(Deployer: No, Team: Yes, Namespace: Yes, Operator: Yes),
        Impact.Cluster or Impact.Unclassified => new(Deployer: No, Team: No, Namespace: No, Operator: Yes),
        Impact.VolumeOperation => new(Deployer: No, Team: No, Namespace: Yes, Operator: No),
        _ => new(Deployer: No, Team: No, Namespace: No, Operator: No),
    };

    /// <param name="Team">The developers and operators of a namespace.</param>
    /// <param name="Namespace">Anybody who writes into a namespace, admins too. The leader checks it.</param>
    /// <param name="Operator">One of the whole cluster.</param>
    /// <param name="Allowance">The value of --allow that <see cref="IfAllowed"/> needs.</param>
    public readonly record struct Row(
        Permission Deployer, Permission Team, Permission Namespace, Permission Operator, string Allowance = "")
    {
        public Permission For(Permit permit) => permit switch
        {
            { Role: Role.Admin } => Yes,
            { Namespace: "", Project: "" } => Operator,
            { Namespace: "" } => Deployer,
            { Project: "" } => Team,
            _ => Team == Yes ? Deployer : Team,
        };
    }
}
