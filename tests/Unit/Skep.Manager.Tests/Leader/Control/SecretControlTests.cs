using Google.Protobuf;
using Skep.Leader;
using Xunit;

namespace Skep.UnitTests.Leader.Control;

public sealed class SecretControlTests
{
    private readonly LoopHarness _harness = new(() => []);

    [Fact]
    public void A_secret_is_stored_and_never_answered()
    {
        var secret = CreateSecret("db.password", "hunter2");
        Assert.Empty(secret.Spec.Data);
        Assert.Equal("hunter2", _harness.State.Secrets[secret.Id].Spec.Data.ToStringUtf8());
    }

    [Fact]
    public void The_labels_of_a_secret_can_be_changed_and_not_its_name()
    {
        var secret = CreateSecret("password", "hunter2");
        var updated = UpdateSecret(secret, new Wire.SecretSpec { Annotations = new Wire.Annotations { Name = "password", Labels = { ["a"] = "b" } } });
        Assert.Equal("b", updated.Spec.Annotations.Labels["a"]);
        Assert.Empty(updated.Spec.Data);
        Assert.Equal("hunter2", _harness.State.Secrets[secret.Id].Spec.Data.ToStringUtf8());
        ServiceControlTests.Refused(ControlError.InvalidArgument, "only updates to Labels are allowed",
            () => UpdateSecret(updated, new Wire.SecretSpec { Annotations = new Wire.Annotations { Name = "other" } }));
        ServiceControlTests.Refused(ControlError.OutOfSequence, "update out of sequence", () => UpdateSecret(secret, secret.Spec));
    }

    [Fact]
    public void New_content_is_a_new_object_and_the_old_one_stays_as_long_as_a_rollback_needs_it()
    {
        var first = CreateConfig("settings", "1");
        var service = _harness.CreateService(Specs.Replicated("web", 1, Uses(first.Id)));
        var second = UpdateConfig(first, "2");
        Assert.NotEqual(first.Id, second.Id);
        Assert.Equal("1", _harness.State.Configs[first.Id].Spec.Data.ToStringUtf8());

        // The service still calls the old one by its name, and can be changed in other things.
        ChangeService(service, spec => spec.Task.ForceUpdate++);
        ChangeService(service, spec => spec.Task.Container.Configs[0].ConfigId = second.Id);
        var third = UpdateConfig(second, "3");
        Assert.Equal([first.Id, second.Id, third.Id], Configs());
        ChangeService(service, spec => spec.Task.Container.Configs[0].ConfigId = third.Id);
        var fourth = UpdateConfig(third, "4");
        Assert.Equal([second.Id, third.Id, fourth.Id], Configs());
        Assert.Equal(["settings"], _harness.State.Configs.Values.Select(config => config.Spec.Annotations.Name).Where(name => !name.Contains('.', StringComparison.Ordinal)));
        ServiceControlTests.Refused(ControlError.InvalidArgument, "config data must be larger than 0 and less than 1024000 bytes", () => UpdateConfig(fourth, new string('x', 1_024_000)));

        IEnumerable<string> Configs() => _harness.State.Configs.Values.OrderBy(config => config.Spec.Data.ToStringUtf8(), StringComparer.Ordinal).Select(config => config.Id);

        static Action<Wire.ServiceSpec> Uses(string id) => spec => spec.Task.Container.Configs.Add(new Wire.ConfigReference { ConfigId = id, ConfigName = "settings", File = new Wire.FileTarget { Name = "s" } });
    }

    [Fact]
    public void Names_and_sizes_are_checked()
    {
        CreateSecret("a", "1");
        ServiceControlTests.Refused(ControlError.AlreadyExists, "secret A already exists", () => CreateSecret("A", "2"));
        ServiceControlTests.Refused(ControlError.InvalidArgument, "name must be provided", () => CreateSecret("", "1"));
        ServiceControlTests.Refused(ControlError.InvalidArgument,
            "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]", () => CreateSecret(".a", "1"));
        ServiceControlTests.Refused(ControlError.InvalidArgument, "secret data must be larger than 0 and less than 512000 bytes", () => CreateSecret("b", ""));
        ServiceControlTests.Refused(ControlError.InvalidArgument, "secret data must be larger than 0 and less than 512000 bytes", () => CreateSecret("b", new string('x', 512_000)));
        ServiceControlTests.Refused(ControlError.InvalidArgument, "config data must be larger than 0 and less than 1024000 bytes", () => CreateConfig("b", new string('x', 1_024_000)));
        CreateConfig("b", new string('x', 1_023_999));
        ServiceControlTests.Refused(ControlError.AlreadyExists, "config b already exists", () => CreateConfig("b", "1"));
    }

    [Fact]
    public void What_a_service_uses_cannot_be_removed()
    {
        var secret = CreateSecret("password", "1");
        var config = CreateConfig("settings", "1");
        var service = _harness.CreateService(Specs.Replicated("web", 1, spec =>
        {
            spec.Task.Container.Secrets.Add(new Wire.SecretReference { SecretId = secret.Id, SecretName = "password", File = new Wire.FileTarget { Name = "p" } });
            spec.Task.Container.Configs.Add(new Wire.ConfigReference { ConfigId = config.Id, ConfigName = "settings", File = new Wire.FileTarget { Name = "s" } });
        }));
        ServiceControlTests.Refused(ControlError.InvalidArgument, "secret 'password' is in use by the following service: web", () => RemoveSecret(secret.Id));
        ServiceControlTests.Refused(ControlError.InvalidArgument, "config 'settings' is in use by the following service: web", () => RemoveConfig(config.Id));
        _harness.RemoveService(service);
        RemoveSecret(secret.Id);
        RemoveConfig(config.Id);
        ServiceControlTests.Refused(ControlError.NotFound, $"could not find secret {secret.Id}", () => RemoveSecret(secret.Id));
        ServiceControlTests.Refused(ControlError.NotFound, $"could not find config {config.Id}", () => RemoveConfig(config.Id));
    }

    private Wire.Secret CreateSecret(string name, string data) => _harness.Call<Wire.CreateSecretResponse>(new Wire.CreateSecretRequest
    {
        Spec = new Wire.SecretSpec { Annotations = new Wire.Annotations { Name = name }, Data = ByteString.CopyFromUtf8(data) },
    }).Secret;

    private Wire.Config CreateConfig(string name, string data) => _harness.Call<Wire.CreateConfigResponse>(new Wire.CreateConfigRequest
    {
        Spec = new Wire.ConfigSpec { Annotations = new Wire.Annotations { Name = name }, Data = ByteString.CopyFromUtf8(data) },
    }).Config;

    private Wire.Secret UpdateSecret(Wire.Secret seen, Wire.SecretSpec spec) =>
        _harness.Call<Wire.UpdateSecretResponse>(new Wire.UpdateSecretRequest { SecretId = seen.Id, SecretVersion = seen.Meta.Version, Spec = spec }).Secret;

    private Wire.Config UpdateConfig(Wire.Config seen, string data) => _harness.Call<Wire.UpdateConfigResponse>(new Wire.UpdateConfigRequest
    {
        ConfigId = seen.Id,
        ConfigVersion = seen.Meta.Version,
        Spec = new Wire.ConfigSpec { Annotations = new Wire.Annotations { Name = "settings" }, Data = ByteString.CopyFromUtf8(data) },
    }).Config;

    private void ChangeService(string id, Action<Wire.ServiceSpec> change)
    {
        var service = _harness.State.Services[id];
        var spec = service.Spec.Clone();
        change(spec);
        _harness.Call<Wire.UpdateServiceResponse>(new Wire.UpdateServiceRequest { ServiceId = id, ServiceVersion = service.Meta.Version, Spec = spec });
    }

    private void RemoveSecret(string id) => _harness.Call<Wire.RemoveSecretResponse>(new Wire.RemoveSecretRequest { SecretId = id });

    private void RemoveConfig(string id) => _harness.Call<Wire.RemoveConfigResponse>(new Wire.RemoveConfigRequest { ConfigId = id });
}
