using System.Formats.Tar;
using Skep.Client;
using Skep.Docker.Access;
using Skep.Hosts;
using Skep.Hosts.Access;
using Skep.Hosts.Release020;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>From the folder of release 0.2.0 to the cluster's list, and the hosts that still go by a file.</summary>
public sealed class AccessMigrationTests : IDisposable
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.UtcNow;

    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("skep-access");
    private readonly FormerFolder _folder;

    public AccessMigrationTests()
    {
        _folder = new($"{_work.FullName}/prod", s_now);
        foreach (var name in (string[])["al", "al-2", "al.b", "Zed"])
            _folder.Grant(name, 30, s_now);
        _folder.Grant("carol", 30, s_now, Permit.Parse("viewer@red"), "token");
    }

    public void Dispose() => _work.Delete(recursive: true);

    [Fact]
    public void Hosts_need_no_new_file_after_the_migration()
    {
        var before = _folder.ForHosts(s_now);
        var after = AccessOf(FormerAccess.Merge([FormerAccess.FromFile(before.People)!], FormerAccess.FromFolder(_folder.Path))!);
        Assert.Equal((before.People, before.AuthorityKey), (after.People, after.AuthorityKey));
        Assert.True(after.IsCurrent(MarkOf(before, CaFile.Everyone), CaFile.Admins));
    }

    [Fact]
    public void Neither_an_old_folder_nor_a_manager_that_was_off_brings_a_user_back()
    {
        var (oldFolder, missed) = (FormerAccess.FromFolder(_folder.Path), FormerAccess.FromFile(_folder.ForHosts(s_now).People)!);
        _folder.Revoke("al");
        _folder.Grant("gina", 30, s_now);
        var current = FormerAccess.FromFile(_folder.ForHosts(s_now).People)!;
        Assert.Equal(["Zed", "al-2", "al.b", "carol", "gina"], FormerAccess.Merge([current, current], oldFolder)!.Credentials.Keys.Order(StringComparer.Ordinal));
        Assert.DoesNotContain("al", FormerAccess.Merge([missed, current], oldFolder)!.Credentials.Keys);
        Assert.Empty(FormerAccess.FromFile(UserList.CopyHeader + _folder.ForHosts(s_now).People)!.Credentials);
        FormerAccess.Retire(_folder.Path);
        Assert.Empty(FormerAccess.FromFolder(_folder.Path)!.Credentials);
    }

    [Fact]
    public void Without_the_folder_hosts_keep_their_certificates_and_a_new_host_is_refused()
    {
        var (mark, other) = (MarkOf(_folder.ForHosts(s_now), CaFile.Everyone), new FormerFolder($"{_work.FullName}/other", s_now));
        var access = AccessOf(FormerAccess.Merge([FormerAccess.FromFile(_folder.ForHosts(s_now).People)!], FormerAccess.FromFolder(other.Path))!);
        Assert.Equal((_folder.Authority, null), (access.Authority, access.AuthorityKey));
        Assert.Equal(["mark.new", "people.pem"], Unpack(access.FilesFor(["m1"], CaFile.Copy, mark)).Keys.Order());
        Assert.Contains("CA's key", Assert.Throws<CommandException>(() => access.FilesFor(["m4"], CaFile.Copy)).Message);
    }

    [Fact]
    public void A_user_with_a_role_restarts_no_engine()
    {
        var mark = MarkOf(_folder.ForHosts(s_now), CaFile.Admins);
        _folder.Revoke("carol");
        Assert.True(_folder.ForHosts(s_now).IsCurrent(mark, CaFile.Admins));
        _folder.Revoke("al");
        Assert.False(_folder.ForHosts(s_now).IsCurrent(mark, CaFile.Admins));
    }

    [Fact]
    public void A_revocation_goes_to_every_host_with_a_file_by_its_present_role_and_changes_nothing_else()
    {
        var (old, copy) = (MarkOf(_folder.ForHosts(s_now), CaFile.Everyone), MarkOf(_folder.ForHosts(s_now), CaFile.Copy));
        var manager = new HostFacts { EngineVersion = "28", SkepVersion = "0.3.0", SkepdTls = copy, SkepdServesTls = true };
        var hosts = new Dictionary<string, (HostRole Role, HostFacts? Facts)>
        {
            ["current"] = (HostRole.Manager, manager),
            ["old"] = (HostRole.Manager, manager with { SkepVersion = "0.2.0", SkepdTls = old }),
            ["off"] = (HostRole.Manager, null),
            ["demoted"] = (HostRole.Worker, manager),
            ["engine"] = (HostRole.Worker, new() { EngineVersion = "28", EngineTls = old }),
            ["plain"] = (HostRole.Worker, new() { EngineVersion = "28" }),
        };
        var seen = new Observation(
            hosts.Where(host => host.Value.Facts is not null)
                .ToDictionary(host => SshTarget.Parse(host.Key), host => host.Value.Facts! with { Engine = new("active", host.Key, false, "") }),
            [.. hosts.Select(host => new NodeFacts(host.Key, host.Key, host.Value.Role, "active", true, null, false,
                new Dictionary<string, string> { [NodeFacts.HostLabel] = host.Key }))],
            "abc");
        // The file's edits, which nobody has applied: all are drained workers.
        var spec = new ClusterSpec
        {
            Name = "prod",
            Tls = TlsPlaces.Managers,
            ChangesOnlyAccess = true,
            Hosts = [.. hosts.Keys.Select(host => new HostSpec(SshTarget.Parse(host), HostRole.Worker) { Availability = "drain" })],
        };
        Assert.Equal(["demoted", "engine", "off", "old"], AccessPlan.FileHosts(spec, seen, before: null));
        var fileHosts = AccessPlan.FileHosts(spec, seen, before: []);
        Assert.Equal(["demoted", "engine", "old"], fileHosts);

        _folder.Revoke("al");
        var changes = ClusterPlan.Changes(spec with { Access = _folder.ForHosts(s_now) with { FileHosts = fileHosts } }, seen);
        Assert.Equal(["old CertifySkepd", "demoted CertifySkepd", "engine ChangeEngineTls"], changes.Select(change => $"{change.Host.Target} {change.GetType().Name}"));
    }

    private static HostAccess AccessOf(FormerAccess former) =>
        HostAccess.Of(former.Authority, former.Key, new(former.Credentials.ToDictionary(user => UserList.LabelOf(user.Key), user => user.Value)), s_now);

    private static string MarkOf(HostAccess access, CaFile file) => Unpack(access.FilesFor(["host"], file))["mark.new"];

    private static Dictionary<string, string> Unpack(Stream archive)
    {
        using var tar = new TarReader(archive);
        var files = new Dictionary<string, string>();
        while (tar.GetNextEntry() is { DataStream: { } data } entry)
        {
            using var text = new StreamReader(data, leaveOpen: true);
            files[entry.Name] = text.ReadToEnd();
        }
        return files;
    }
}
