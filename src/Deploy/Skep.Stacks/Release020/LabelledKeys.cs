using Skep.Client.Objects;
using Skep.Docker;

namespace Skep.Stacks.Release020;

/// <summary>Release 0.2.0 gave keys and certificates the stack label, so docker stack rm would delete them.</summary>
internal static class LabelledKeys
{
    public static async Task UnlabelAsync(DockerApi api, string stack, Func<string, bool> isKey, CancellationToken cancellation)
    {
        var ofStack = Filter.Stack(stack);
        foreach (var config in (await api.Configs.ListAsync(cancellation, ofStack)).Where(config => isKey(config.Spec.Name)))
            await UnlabelAsync(api.Configs, config, cancellation);
        foreach (var secret in (await api.Secrets.ListAsync(cancellation, ofStack)).Where(secret => isKey(secret.Spec.Name)))
            await UnlabelAsync(api.Secrets, secret, cancellation);
    }

    private static async Task UnlabelAsync<T, TSpec>(ObjectClient<T, TSpec> objects, T key, CancellationToken cancellation)
        where T : Types.StoredObject
        where TSpec : Types.AnnotatedSpec
    {
        try
        {
            await objects.UpdateAsync(key.ID, spec => spec.Labels?.Remove(DockerLabels.Stack), cancellation);
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            // A certificate has just been renewed.
        }
    }
}
