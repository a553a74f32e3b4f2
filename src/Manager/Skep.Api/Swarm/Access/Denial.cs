using Skep.Api.Access;
using Skep.History;

namespace Skep.Api.Swarm.Access;

/// <summary>The rules that keep projects and namespaces apart. Each has a mutant in the simulation.</summary>
internal enum AccessRule
{
    /// <summary>Only the project's own objects are written.</summary>
    Ownership,

    /// <summary>The role may set each field and label.</summary>
    Table,

    /// <summary>Another project's network, secret, config or volume needs a grant.</summary>
    Reference,
    Mount,
    Backup,
    Record,
    Image,
    Port,
    Name,
    Affinity,
    Priority,
    Route,

    /// <summary>Only its own volumes are deleted.</summary>
    Deletion,
}

/// <summary>Why a role may not make a write, unless an admin has made an equal one before.</summary>
/// <param name="Value">Tells apart two with the same text.</param>
internal sealed record Denial(AccessRule Rule, string Text, string Value = "");

internal sealed class DeniedException(Asker asker, Denial denial)
    : ApiException(403, Rights.Refusal(asker, denial.Text).Message)
{
    public AccessRule Rule => denial.Rule;
}
