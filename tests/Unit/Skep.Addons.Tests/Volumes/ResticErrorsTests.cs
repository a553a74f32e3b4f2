using Skep.Volumes.Worker;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class ResticErrorsTests
{
    [Theory]
    [InlineData("Fatal: unable to open http://me:secret@host/data: refused\nIs there a repository at the following location?\nrest:http://host/data")]
    [InlineData("""{"message_type":"exit_error","code":1,"message":"Fatal: unable to open http://me:secret@host/data: refused\nIs there a repository?"}""")]
    public void The_reason_is_plain_text_without_passwords(string errors) =>
        Assert.Equal("unable to open http://host/data: refused", Read(errors).Reason);

    [Fact]
    public void A_file_that_has_vanished_is_not_unreadable()
    {
        static string Error(string text) => $$"""{"message_type":"error","error":{"message":"{{text}}"},"during":"archival","item":"f"}""";
        Assert.Null(Read(Error("lstat f: no such file or directory")).Unreadable);
        Assert.Equal("open f: permission denied", Read(Error("open f: permission denied")).Unreadable);
    }

    [Fact]
    public void Devices_are_read_from_fields_and_not_from_names()
    {
        using var listing = new MemoryStream("""[{"path":"/\"device_id\":7","device_id":65024},{"device_id":22,"size":3}]"""u8.ToArray());
        Assert.Equal([22ul, 65024ul], SnapshotDevices.In(listing).Order());
    }

    private static ResticErrors Read(string text)
    {
        var errors = new ResticErrors();
        errors.Read(new StringReader(text));
        return errors;
    }
}
