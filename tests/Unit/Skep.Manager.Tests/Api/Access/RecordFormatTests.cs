using Skep.Client;
using Skep.Client.Objects;
using Skep.Docker;
using Skep.Planning.Releases;
using Skep.Stacks.Records;
using Xunit;

namespace Skep.UnitTests.Api.Access;

/// <summary>A record of a newer format is refused and left alone, and does not hinder other projects.</summary>
public sealed class RecordFormatTests : IAsyncLifetime
{
    private TeamsHost _teams = null!;
    private DockerApi _api = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _teams = await TeamsHost.StartAsync();
        _api = DockerApi.Connect($"unix://{_teams.As("admin").SocketPath}");
    }

    public ValueTask DisposeAsync()
    {
        _api.Dispose();
        return _teams.DisposeAsync();
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("1", true)]
    [InlineData("2", false)]
    [InlineData("1.1", false)]
    public async Task The_releases_of_a_project_are_read_only_in_a_known_format(string? format, bool isKnown)
    {
        var (own, other, store) = (new Release("shop", 1), new Release("blog", 1), new ReleaseStore(_api));
        await CreateAsync(own.ConfigName, own.ToLabels(), format);
        await CreateAsync(other.ConfigName, other.ToLabels(), format: null);

        var refusal = await Record.ExceptionAsync(() => store.ReadAsync("shop", Cancellation));

        Assert.Equal(isKnown ? null : typeof(NewerRecordException), refusal?.GetType());
        Assert.Null(await Record.ExceptionAsync(() => store.ReadAsync("blog", Cancellation)));
    }

    [Fact]
    public async Task A_newer_volume_record_is_not_used_changed_or_deleted()
    {
        var (record, store) = (new VolumeRecord("data", "id", "n1", "alpha") { Generation = 7 }, new VolumeRecordStore(_api));
        await CreateAsync(record.ConfigName, record.ToLabels(), "2");

        var refusal = await Assert.ThrowsAsync<NewerRecordException>(() =>
            store.ReadAllAsync(Cancellation, volume => volume == "data"));
        await Assert.ThrowsAsync<NewerRecordException>(() => store.WriteAsync("data", record with { NodeId = "n2" }, Cancellation));
        await Assert.ThrowsAsync<NewerRecordException>(() => store.WriteAsync("data", record: null, Cancellation));
        await Assert.ThrowsAsync<NewerRecordException>(() =>
            _api.ConfigRecords.UpdateAsync(record.ConfigName, _ => { }, Cancellation));

        Assert.StartsWith("the config data.volume has record format 2", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(record, (await store.ReadAllAsync(Cancellation, volume => volume == "other"))["data"]);
    }

    private Task<string> CreateAsync(string name, Dictionary<string, string> labels, string? format)
    {
        if (format is not null)
            labels[RecordFormat.Label] = format;
        return _api.Configs.CreateAsync(new() { Name = name, Labels = labels, Data = [0] }, Cancellation);
    }
}
