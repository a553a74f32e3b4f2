using System.Net;
using Skep.Docker;
using Xunit;

namespace Skep.UnitTests.Api.Access;

// The same requests from a deployer and from an operator of the whole cluster.
public sealed partial class DeployerTests
{
    private const string Operator = "operator";

    public static TheoryData<string, string, string> AcrossProjects => new()
    {
        { "services", Service("bank", "new"), "does not belong" },
        { "services", Service("shop", "new", Mounts(Writable, "bank_data"), On(("bank_default", ""))), "does not belong" },
        { "services", Labelled(Service("shop", "new", Mounts(ReadOnly, "bank_data")), "\"skep.backup\":\"daily\""), "bank_data" },
        { "configs", Record("bank_data.volume.lease", "lease"), "does not belong" },
        {
            "configs", Record("shop.backup-1", "backup", """ "io.skep.project":"shop","io.skep.backup.volumes":"bank_data" """),
            "bank_data"
        },
        { "services", Service("shop", "new").Replace("\"app\"", $"\"{BuiltInRegistry.Address}/bank/web:1\""), "does not belong" },
        { "services", Service("shop", "new").Replace("\"app\"", "\"sha256:4f2a\""), "may be the ID" },
        { "services", Service("shop", "new", task: On((Proxy, "bank_site"))), "could clash" },
        { "services", Service("shop", "new").Insert(1, HostPort), "the host port 80" },
        { "services", Routed("shop", "new", """ "skep.priority":"9" """), "above the project" },
        { "services", Routed("shop", "new", """ "skep.ports":"bank.test/login:80/https" """), "another project has a route" },
        { "services", Routed("shop", "new", """ "traefik.http.middlewares.m.compress":"true" """), "another project" },
        { "services", Routed("shop", "new", """ "skep.everywhere":"true" """), "affects the whole cluster" },
    };

    [Theory]
    [MemberData(nameof(AcrossProjects))]
    public async Task Only_an_operator_acts_across_projects(string kind, string json, string refusal)
    {
        await CreateAsync("services", Routed("bank", "site", Router("bank", "m")).Insert(1, HostPort));
        await ExpectAsync(refusal, $"{kind}/create", json);
        await ExpectAsAsync(Operator, "", $"{kind}/create", json);
    }

    [Theory]
    [InlineData(Deployer, false)]
    [InlineData(Operator, true)]
    public async Task Only_an_operator_reads_other_projects(string permit, bool reads)
    {
        await CreateAsync("services", Routed("bank", "site", """ "skep.ports":"bank.test:80/https" """));
        var services = (await As(permit).GetAsync("services")).ToJsonString();
        Assert.Contains("bank.test", services);
        Assert.Equal(reads, services.Contains("of-bank."));
        Assert.Equal(reads, (await _host.GetAsync("configs")).ToJsonString().Contains("bank_file"));
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData(Operator)]
    public async Task Both_roles_take_what_nobody_has_yet(string permit)
    {
        await CreateAsync("services", Routed("bank", "site", """ "traefik.http.middlewares.m.compress":"true" """));
        var task = $$""" {{On((Proxy, ""))}},"Resources":{"Reservations":{"MemoryBytes":1000000000000} } """;
        var spec = Service("shop", "new", $"\"Hostname\":\"free\",{Mounts(Writable, "shop_data")}", task);
        await ExpectAsAsync(permit, "", "services/create",
            Labelled(spec, Router("shop", "m")).Replace("\"app\"", "\"registry.test/any:1\"").Insert(1, HostPort));
    }

    [Theory]
    [InlineData(Deployer, HttpStatusCode.OK)]
    [InlineData(Operator, HttpStatusCode.Forbidden)]
    public async Task Only_a_deployer_pushes_images_and_deletes_volumes(string permit, HttpStatusCode code)
    {
        _host.Volumes.Names.Add("shop_data");
        Assert.Equal(code, (await As(permit).CallAsync("PUT", ManifestPath("1"), "{}")).Code);
        await _host.CallAsync("DELETE", "skep/nodes/beta/volumes/shop_data");
        Assert.Equal(code == HttpStatusCode.Forbidden, _host.Volumes.Names.Contains("shop_data"));
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData(Operator)]
    public async Task Neither_role_sets_a_hosts_sysctl_or_a_URL_for_the_managers(string permit)
    {
        await ExpectAsAsync(permit, "vm.max_map_count", "services/create",
            Service("shop", "new", """ "Sysctls":{"vm.max_map_count":"9"} """));
        await ExpectAsAsync(permit, "fetch a URL", "services/create",
            Routed("shop", "new", """ "skep.scale.queue":"http://127.0.0.1:1" """));
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData(Operator)]
    public async Task Both_roles_change_the_resources_and_policies_of_a_service_with_host_access(string permit)
    {
        const string Policies = """ "Resources":{"Limits":{"MemoryBytes":99000000} },"RestartPolicy":{"Condition":"none"} """;
        await CreateAsync("services", Service("shop", "app", Privileged));
        await ExpectAsAsync(permit, "", await UpdatePathAsync("shop_app"),
            Service("shop", "app", Privileged, Policies).Insert(1, """ "UpdateConfig":{"Order":"start-first"},"""));
        await ExpectAsAsync(permit, "only admins", await UpdatePathAsync("shop_app"),
            Service("shop", "app", Privileged, """ "Placement":{"Constraints":["node.hostname==beta"]} """));
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData(Operator)]
    public async Task A_refused_rollback_to_privileged_names_what_the_file_had(string permit)
    {
        await CreateAsync("services", Service("shop", "app", """
            "Sysctls":{"skep.host":"{\"privileged\":true}"},"CapabilityAdd":["ALL"],"Privileges":{"SELinuxContext":{"Disable":true}}
            """));
        await _host.PostAsync(await UpdatePathAsync("shop_app"), Service("shop", "app"));
        await ExpectAsAsync(permit, "roll a service back to host access (privileged: true)",
            $"{await UpdatePathAsync("shop_app")}&rollback=previous", Service("shop", "app"));
    }
}
