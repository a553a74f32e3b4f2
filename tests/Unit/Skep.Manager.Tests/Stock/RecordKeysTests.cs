using System.Buffers.Text;
using System.Text;
using Google.Protobuf;
using Skep.Stock;
using Xunit;
using Algorithm = Skep.Wire.MaybeEncryptedRecord.Types.Algorithm;

namespace Skep.UnitTests.Stock;

public sealed class RecordKeysTests
{
    // The example of Fernet's specification.
    private const string FernetKey = "cw_0x689RpI-jtRR7oE8h_eQsKImvJapLeSbXpwF4e4=";
    private const string FernetToken = "gAAAAAAdwJ6wAAECAwQFBgcICQoLDA0ODy021cpGVWKZ_eEwCGM4BLLF_5CV9dOPmrhuVUPgJobwOz7JcbmrR64jVmpU4IwqDA==";

    [Fact]
    public void A_record_of_an_engine_in_fips_mode_opens_with_either_key_of_a_rotation()
    {
        var key = Base64Url.DecodeFromChars(FernetKey);
        var record = new Wire.MaybeEncryptedRecord { Algorithm = Algorithm.FernetAes128Cbc, Data = ByteString.CopyFromUtf8(FernetToken) }.ToByteArray();
        Assert.Equal("hello", Encoding.UTF8.GetString(new RecordKeys(new byte[32], key).TryOpen(record)!));
        Assert.Null(new RecordKeys(new byte[32]).TryOpen(record));
    }

    [Fact]
    public void A_record_that_was_not_encrypted_needs_no_key()
    {
        var record = new Wire.MaybeEncryptedRecord { Data = ByteString.CopyFromUtf8("hello") }.ToByteArray();
        Assert.Equal("hello", Encoding.UTF8.GetString(new RecordKeys().TryOpen(record)!));
    }

    [Theory]
    [InlineData(Algorithm.SecretboxSalsa20Poly1305)]
    [InlineData(Algorithm.FernetAes128Cbc)]
    [InlineData((Algorithm)9)]
    public void Nonsense_opens_with_no_key(Algorithm algorithm)
    {
        foreach (var length in new[] { 0, 1, 15, 16, 64, 100 })
        {
            var record = new Wire.MaybeEncryptedRecord { Algorithm = algorithm, Data = ByteString.CopyFrom(new byte[length]), Nonce = ByteString.CopyFrom(new byte[24]) }.ToByteArray();
            Assert.Null(new RecordKeys(new byte[32]).TryOpen(record));
        }
        Assert.Null(new RecordKeys(new byte[32]).TryOpen([0xff, 0xff]));
    }
}
