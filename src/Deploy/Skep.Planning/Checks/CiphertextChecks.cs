namespace Skep.Planning.Checks;

/// <summary>Finds new values that are still encrypted with sops, as when a GitOps checkout is deployed by hand.</summary>
internal static class CiphertextChecks
{
    private const string Marker = "ENC[AES256_GCM,";

    public static IEnumerable<Finding> Of(DeployPlan plan)
    {
        var variables =
            from step in plan.Services
            let present = step.Present?.Spec.TaskTemplate.ContainerSpec?.Env ?? []
            from variable in (step.Spec.TaskTemplate.ContainerSpec?.Env ?? []).Except(present)
            select Check($"services.{step.Wanted.Key}.environment", variable.Split('=')[0], variable);
        var secrets = plan.Secrets.Select(secret => Check("secrets", secret.Name, System.Text.Encoding.UTF8.GetString(secret.Content)));
        return plan.Restores is null ? variables.Concat(secrets).OfType<Finding>() : [];
    }

    /// <summary>A container may decrypt a whole file itself, so that is not refused. A single value lacks sops' metadata.</summary>
    private static Finding? Check(string place, string name, string value) => !value.Contains(Marker, StringComparison.Ordinal)
        ? null
        : new(place, $"{name} is encrypted with sops, which only GitOps decrypts. To deploy by hand, decrypt its file first",
            IsRefusal: !value.Contains("lastmodified", StringComparison.Ordinal));
}
