using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Stock;
using Skep.Storage;
using Xunit;

namespace Skep.UnitTests.Stock;

/// <summary>Reads swarm directories that stock engines have written, whole and damaged.</summary>
public sealed class StockDirectoryTests : IDisposable
{
    private static readonly string Directories = Path.Combine(AppContext.BaseDirectory, "Stock", "Directories");

    private readonly string _folder = Directory.CreateTempSubdirectory("skep-stock").FullName;

    private static string Unlocked => Path.Combine(Directories, "unlocked");

    private static string Locked => Path.Combine(Directories, "locked");

    private static byte[] UnlockKey => Wire.UnlockKey.Parse(File.ReadAllText(Path.Combine(Directories, "locked.key")).Trim());

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_snapshot_and_the_log_after_it_give_the_whole_cluster()
    {
        var cluster = new StockDirectory(Unlocked).Read(default);
        Assert.Empty(cluster.Flaws);
        Assert.Equal((2, 1, 1, 1, 4), (cluster.Services, cluster.Nodes, cluster.Secrets, cluster.Configs, cluster.Networks));
        Assert.Equal("10.98.0.1:2377", cluster.ManagerAddr);
    }

    [Fact]
    public void The_last_change_of_a_lone_Docker_29_manager_is_read_although_its_commit_is_not_recorded()
    {
        var cluster = new StockDirectory(Path.Combine(Directories, "lone")).Read(default);
        Assert.Empty(cluster.Flaws);
        Assert.Equal(2, cluster.Configs);
    }

    [Fact]
    public void With_a_second_manager_a_change_without_a_recorded_commit_is_left_out()
    {
        var cluster = new StockDirectory(Path.Combine(Directories, "pair")).Read(default);
        Assert.Contains("does not know whether a majority had them", Assert.Single(cluster.Flaws), StringComparison.Ordinal);
        Assert.Equal(0, cluster.Configs);
    }

    [Fact]
    public void A_locked_directory_opens_with_its_unlock_key_only()
    {
        var directory = new StockDirectory(Locked);
        Assert.True(directory.IsLocked);
        Assert.Equal((1, 1), (directory.Read(UnlockKey).Services, directory.Read(UnlockKey).Secrets));
        Assert.Contains("unlock key", Assert.Throws<InvalidDataException>(() => directory.Read(new byte[32])).Message, StringComparison.Ordinal);
        Assert.Throws<InvalidDataException>(() => directory.Read(default));
    }

    [Fact]
    public void Everything_is_kept_in_the_state_of_the_new_manager()
    {
        using var saved = new StockDirectory(Unlocked).Read(default).ToSaved();
        var made = LoneCluster.Restore(saved, Path.Combine(_folder, "data"), "0.0.0.0:2377", "10.98.0.1:2377", TimeProvider.System.GetUtcNow(), NullLogger.Instance);
        Assert.Equal("10.98.0.1:2377", made.AdvertiseAddr);
        saved.Store.Read(state =>
        {
            var (web, job) = (state.ServiceByName("web")!, state.ServiceByName("job")!);
            var task = Assert.Single(state.Tasks.All, task => task.ServiceId == web.Id);
            var front = Assert.Single(state.Networks.Values, network => network.Spec.Annotations.Name == "front");
            var node = Assert.Single(state.Nodes.Values);
            Assert.Equal((1UL, node.Id, Wire.TaskState.Running), (task.Slot, task.NodeId, task.State));
            Assert.Equal(front.Id, Assert.Single(task.Attachments).NetworkId);
            Assert.Equal("4097", front.DriverState.Options["com.docker.network.driver.overlay.vxlanid_list"]);
            Assert.Same(state.TaskSpecOf(web.Id), task.Spec);
            Assert.Equal("hidden", Assert.Single(state.Secrets.Values).Spec.Data.ToStringUtf8());
            var done = Assert.Single(state.Tasks.All, task => task.ServiceId == job.Id);
            Assert.Equal((1UL, 0UL, 0UL), (done.Slot, done.ShownSlot, done.Spec.JobIteration));
            Assert.Equal(6, state.Cluster!.NetworkBootstrapKeys.Count);
            Assert.True(state.Version >= state.Services.Values.Max(service => service.Meta.Version.Index));
            return true;
        });
    }

    [Fact]
    public void Without_its_snapshot_the_cluster_comes_from_the_log()
    {
        var whole = new StockDirectory(Unlocked).Read(default);
        var copy = Copy(Unlocked);
        File.WriteAllBytes(Directory.EnumerateFiles(copy, "*.snap", SearchOption.AllDirectories).Single(), [1, 2, 3]);
        var cluster = new StockDirectory(copy).Read(default);
        Assert.Contains(".snap is damaged", Assert.Single(cluster.Flaws), StringComparison.Ordinal);
        Assert.Equal((whole.LastIndex, whole.Tasks, whole.Services), (cluster.LastIndex, cluster.Tasks, cluster.Services));
    }

    [Fact]
    public void Damage_before_the_snapshot_loses_nothing()
    {
        var whole = new StockDirectory(Unlocked).Read(default);
        var copy = Copy(Unlocked);
        var log = Directory.EnumerateFiles(copy, "*.wal", SearchOption.AllDirectories).Single();
        var content = File.ReadAllBytes(log);
        content[1000] ^= 1;
        File.WriteAllBytes(log, content);
        var cluster = new StockDirectory(copy).Read(default);
        Assert.Contains("is damaged at byte", Assert.Single(cluster.Flaws), StringComparison.Ordinal);
        Assert.Equal((whole.LastIndex, whole.Tasks, whole.Services), (cluster.LastIndex, cluster.Tasks, cluster.Services));
    }

    [Fact]
    public void Damage_after_the_snapshot_says_what_is_lost()
    {
        var copy = Copy(Unlocked);
        var log = Directory.EnumerateFiles(copy, "*.wal", SearchOption.AllDirectories).Single();
        var content = File.ReadAllBytes(log);
        content[^5000] ^= 1;
        File.WriteAllBytes(log, content);
        var cluster = new StockDirectory(copy).Read(default);
        Assert.Contains("what follows is not read", cluster.Flaws[0], StringComparison.Ordinal);
        Assert.Equal(1, cluster.Nodes);
        Assert.True(cluster.LastIndex < new StockDirectory(Unlocked).Read(default).LastIndex);
    }

    [Theory]
    [InlineData("""{"AdvertiseAddr":"0.0.0.0:2400"}""", "10.98.0.1:2400")]
    [InlineData("""{"AdvertiseAddr":""}""", "10.98.0.1:2377")]
    [InlineData("""{"AdvertiseAddr":7}""", "10.98.0.1:2377")]
    [InlineData("{", "10.98.0.1:2377")]
    public void An_address_that_the_engine_was_not_told_is_found_in_the_cluster(string engineState, string address)
    {
        var copy = Copy(Unlocked);
        File.WriteAllText(Path.Combine(copy, "docker-state.json"), engineState);
        Assert.Equal(address, new StockDirectory(copy).Read(default).ManagerAddr);
    }

    [Fact]
    public void What_is_no_swarm_directory_is_refused()
    {
        Assert.Contains("is not the swarm directory", Assert.Throws<InvalidDataException>(() => new StockDirectory(_folder)).Message, StringComparison.Ordinal);
        Assert.Contains("is not the swarm directory", Assert.Throws<InvalidDataException>(() => new StockDirectory(Path.Combine(_folder, "nowhere"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void No_bit_that_changed_goes_unnoticed()
    {
        var whole = new StockDirectory(Unlocked).Read(default);
        var random = new Random(25);
        var copy = Copy(Unlocked);
        var files = Directory.EnumerateFiles(Path.Combine(copy, "raft"), "*", SearchOption.AllDirectories).ToList();
        for (var i = 0; i < 1000; i++)
        {
            var path = files[i % files.Count];
            var content = File.ReadAllBytes(path);
            var damaged = (byte[])content.Clone();
            damaged[random.Next(content.Length)] ^= (byte)(1 << random.Next(8));
            File.WriteAllBytes(path, damaged);
            if (TryRead(copy) is { Flaws.Count: 0 } read)
                Assert.Equal((whole.LastIndex, whole.Services, whole.Tasks, whole.Networks), (read.LastIndex, read.Services, read.Tasks, read.Networks));
            File.WriteAllBytes(path, content);
        }
    }

    [Fact]
    public void Cut_and_missing_files_are_read_as_far_as_they_go_or_refused()
    {
        var copy = Copy(Unlocked);
        foreach (var path in Directory.EnumerateFiles(copy, "*", SearchOption.AllDirectories))
        {
            var content = File.ReadAllBytes(path);
            for (var part = 0; part < 50; part++)
            {
                File.WriteAllBytes(path, content[..(content.Length * part / 50)]);
                TryRead(copy);
            }
            File.Delete(path);
            TryRead(copy);
            File.WriteAllBytes(path, content);
        }
    }

    [Fact]
    [Trait("Category", "slow")]
    [Trait("Category", SpeedLimit.Category)]
    public void A_large_cluster_is_read()
    {
        LargeStockDirectory.Write(_folder, nodes: 5_000, tasks: 100_000);
        var clock = Stopwatch.StartNew();
        using var saved = new StockDirectory(_folder).Read(default).ToSaved();
        clock.Stop();
        Assert.Equal((5_000, 100_000), saved.Store.Read(state => (state.Nodes.Count, state.Tasks.Count)));
        SpeedLimit.Record("reading 100,000 tasks of a stock manager", clock.Elapsed.TotalSeconds, limit: 10);
    }

    /// <summary>Reads a damaged directory and makes a state of it; null if it is refused in one line. Any other exception fails the test.</summary>
    private static StockCluster? TryRead(string directory)
    {
        try
        {
            var cluster = new StockDirectory(directory).Read(default);
            cluster.ToSaved().Dispose();
            return cluster;
        }
        catch (InvalidDataException e)
        {
            Assert.DoesNotContain('\n', e.Message);
            return null;
        }
    }

    private string Copy(string directory)
    {
        var copy = Path.Combine(_folder, "copy");
        foreach (var path in Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories))
        {
            var to = Path.Combine(copy, Path.GetRelativePath(directory, path));
            Directory.CreateDirectory(Path.GetDirectoryName(to)!);
            File.Copy(path, to);
        }
        return copy;
    }
}
