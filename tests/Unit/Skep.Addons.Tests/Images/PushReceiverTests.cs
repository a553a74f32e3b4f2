using System.IO.Pipelines;
using System.Net;
using System.Text;
using Skep.Images;
using Skep.Images.Export;
using Xunit;

namespace Skep.UnitTests.Images;

public sealed class PushReceiverTests
{
    [Fact]
    public async Task Only_the_key_of_this_run_can_upload()
    {
        var (input, output, key, cancellation) = (new Pipe(), new Pipe(), StoreKey.Make(), TestContext.Current.CancellationToken);
        await input.Writer.WriteAsync(Encoding.ASCII.GetBytes($"{Convert.ToHexString(key)}\n\n"), cancellation);
        using var reader = new StreamReader(input.Reader.AsStream());
        var running = PushReceiver.RunAsync(reader, output.Writer.AsStream(), cancellation);
        var port = new byte[5];
        await output.Reader.AsStream().ReadExactlyAsync(port, cancellation);
        async Task<HttpStatusCode> UploadAsync(StoreKey? given)
        {
            using var client = new HttpClient { DefaultRequestHeaders = { Authorization = given?.Writer } };
            var url = $"http://127.0.0.1:{Encoding.ASCII.GetString(port)}/v2/{ExportTags.Repository}/blobs/uploads/";
            using var answer = await client.PostAsync(url, content: null, cancellation);
            return answer.StatusCode;
        }

        Assert.Equal(HttpStatusCode.Unauthorized, await UploadAsync(given: null));
        Assert.Equal(HttpStatusCode.Unauthorized, await UploadAsync(new(StoreKey.Make())));
        Assert.Equal(HttpStatusCode.Accepted, await UploadAsync(new(key)));
        await input.Writer.CompleteAsync();
        await running;
    }
}
