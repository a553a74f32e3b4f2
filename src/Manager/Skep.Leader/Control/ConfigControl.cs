namespace Skep.Leader.Control;

/// <summary>docker config create, update, rm.</summary>
internal static class ConfigControl
{
    private static readonly ContentControl<Wire.Config> s_configs = new(
        "config", 1000 * 1024, state => state.Configs, config => new() { PutConfig = new() { Config = config } }, config => new() { RemoveConfig = config }, container => container.Configs.Select(use => use.ConfigId));

    public static Wire.CreateConfigResponse Create(Turn turn, Wire.CreateConfigRequest request) => new() { Config = s_configs.Create(turn, Of(request.Spec)) };

    public static Wire.UpdateConfigResponse Update(Turn turn, Wire.UpdateConfigRequest request) => new() { Config = s_configs.Update(turn, request.ConfigId, request.ConfigVersion, Of(request.Spec)) };

    public static Wire.RemoveConfigResponse Remove(Turn turn, Wire.RemoveConfigRequest request)
    {
        s_configs.Remove(turn, request.ConfigId);
        return new();
    }

    private static Wire.Config? Of(Wire.ConfigSpec? spec) => spec is null ? null : new() { Spec = spec.Clone() };
}
