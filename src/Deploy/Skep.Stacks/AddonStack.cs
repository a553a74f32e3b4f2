using System.Text;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Stacks;

/// <summary>
/// Describes services of one of Skep's own stacks, and hands them to the deployment engine. The stack's other services
/// are left alone.
/// </summary>
/// <param name="report">Gets the plan and the progress.</param>
public sealed class AddonStack(DockerApi api, string stack, Action<string> report)
{
    private readonly List<Types.NetworkCreateRequest> _networks = [];
    private readonly List<WantedFile> _configs = [];
    private readonly List<WantedFile> _secrets = [];
    private readonly List<WantedService> _services = [];
    private readonly List<string> _retired = [];

    public string FullName(string name) => $"{stack}_{name}";

    /// <summary>
    /// A service's spec, from which its options are remembered: as it runs, or else in the last successful release.
    /// </summary>
    /// <returns>Null if it was never deployed.</returns>
    public async Task<Types.ServiceSpec?> LastSpecAsync(string name, CancellationToken cancellation) =>
        (await api.Services.FindByNameAsync(FullName(name), cancellation))?.Spec
        ?? (await new ReleaseStore(api).ReadAsync(stack, cancellation)).Current?.FindService(FullName(name))?.Spec;

    /// <returns>The word after an option in a service's arguments; null if there is none.</returns>
    public static string? ArgumentOf(Types.ServiceSpec? spec, string option) =>
        spec?.TaskTemplate.ContainerSpec?.Args?.SkipWhile(word => word != option).Skip(1).FirstOrDefault();

    /// <returns>Its name.</returns>
    public string AddNetwork(Types.NetworkCreateRequest network)
    {
        ArgumentNullException.ThrowIfNull(network);
        (network.Driver, network.Labels) = ("overlay", Labels.Of(stack));
        if (!_networks.Exists(other => other.Name == network.Name))
            _networks.Add(network);
        return network.Name;
    }

    /// <summary>Adds a file. Configs cannot change, so its name has a hash of the content.</summary>
    /// <param name="isKey">Whether it must outlive docker stack rm, and so gets no stack label.</param>
    public Types.ConfigReference AddConfig(string path, string content, bool isKey = false)
    {
        var bytes = Encoding.UTF8.GetBytes(content);
        var file = StackObjects.Config(stack, path, bytes);
        _configs.Add(new(file.ConfigName, bytes, isKey ? [] : Labels.Of(stack)));
        return file;
    }

    /// <summary>Adds a secret that is created once and then kept. It has no stack label, so docker stack rm leaves it.</summary>
    public void AddKey(string name, byte[] content) => _secrets.Add(new(name, content, new Dictionary<string, string>()));

    public void AddService(string name, Types.ServiceSpec spec)
    {
        ArgumentNullException.ThrowIfNull(spec);
        spec = ServiceSpecs.Copy(spec);
        (spec.Name, spec.Labels) = (FullName(name), Labels.Of(stack, spec.Labels));
        _services.Add(new(name, spec, new Dictionary<string, Readiness>(), Data: []));
    }

    /// <summary>Removes a service that an earlier version had.</summary>
    public void Retire(string name) => _retired.Add(FullName(name));

    /// <param name="credentials">With which nodes pull from one registry; null if they need none.</param>
    /// <inheritdoc cref="DeployEngine.DeployAsync"/>
    public Task<DeployPlan> DeployAsync(RegistryCredentials? credentials, bool isDryRun, CancellationToken cancellation)
    {
        var context = new DeployContext(api, TimeProvider.System, new LineProgress(report))
        {
            FindCredentials = (registry, _) => Task.FromResult(registry == credentials?.Registry ? credentials : null),
        };
        var deployment = new Deployment
        {
            Name = stack,
            IsAddon = true,
            Networks = _networks,
            Configs = _configs,
            Secrets = _secrets,
            Services = _services,
            Retired = _retired,
            Findings = [],
        };
        return new DeployEngine(context).DeployAsync(deployment, new() { IsDryRun = isDryRun }, cancellation);
    }

    /// <summary>Takes the stack label off the keys and certificates that release 0.2.0 created with it.</summary>
    /// <param name="isKey">Chooses among the stack's configs and secrets by name.</param>
    public Task ProtectAsync(Func<string, bool> isKey, CancellationToken cancellation) =>
        Release020.LabelledKeys.UnlabelAsync(api, stack, isKey, cancellation);
}
