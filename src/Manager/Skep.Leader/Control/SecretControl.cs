using Google.Protobuf;

namespace Skep.Leader.Control;

/// <summary>docker secret create, update, rm. Answers never carry the data.</summary>
internal static class SecretControl
{
    private static readonly ContentControl<Wire.Secret> s_secrets = new(
        "secret", 500 * 1024, state => state.Secrets, secret => new() { PutSecret = new() { Secret = secret } }, secret => new() { RemoveSecret = secret }, container => container.Secrets.Select(use => use.SecretId));

    public static Wire.CreateSecretResponse Create(Turn turn, Wire.CreateSecretRequest request) => new() { Secret = WithoutData(s_secrets.Create(turn, Of(request.Spec), RequireNoDriver)) };

    public static Wire.UpdateSecretResponse Update(Turn turn, Wire.UpdateSecretRequest request) =>
        new() { Secret = WithoutData(s_secrets.Update(turn, request.SecretId, request.SecretVersion, Of(request.Spec))) };

    public static Wire.RemoveSecretResponse Remove(Turn turn, Wire.RemoveSecretRequest request)
    {
        s_secrets.Remove(turn, request.SecretId);
        return new();
    }

    private static Wire.Secret? Of(Wire.SecretSpec? spec) => spec is null ? null : new() { Spec = spec.Clone() };

    private static void RequireNoDriver(Wire.Secret secret)
    {
        if (secret.Spec.Driver is { } driver)
            throw driver.Name.Length == 0
                ? Refusals.InvalidArgument("secret driver must have a name")
                : Refusals.Unimplemented("secret drivers are not supported: store the value itself, as in PROGRAM | docker secret create NAME -");
    }

    private static Wire.Secret WithoutData(Wire.Secret secret)
    {
        var answer = secret.Clone();
        answer.Spec.Data = ByteString.Empty;
        return answer;
    }
}
