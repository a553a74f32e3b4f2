using System.Buffers.Text;
using System.Formats.Asn1;
using System.Security.Cryptography;
using Google.Protobuf;

namespace Skep.Leader.Certificates;

/// <summary>The time during which a certificate is valid.</summary>
public readonly record struct CertificateLife(DateTimeOffset Begin, DateTimeOffset End)
{
    /// <summary>True in the last tenth of its life, and after it. Members renew their certificates after half of it, or soon after.</summary>
    public bool IsEnding(DateTimeOffset now) => now > End - ((End - Begin) / 10);

    /// <summary>Reads the first certificate of a PEM file; null if there is none. This takes a tenth of the time that a whole certificate takes, and a cluster has thousands.</summary>
    public static CertificateLife? Of(ByteString pem)
    {
        ArgumentNullException.ThrowIfNull(pem);
        if (!PemEncoding.TryFindUtf8(pem.Span, out var found))
            return null;
        var der = new byte[found.DecodedDataLength];
        Base64.DecodeFromUtf8(pem.Span[found.Base64Data], der, out _, out _);
        try
        {
            var content = new AsnReader(der, AsnEncodingRules.DER).ReadSequence().ReadSequence();
            if (content.PeekTag().TagClass == TagClass.ContextSpecific)
                content.ReadEncodedValue(); // version
            content.ReadEncodedValue(); // serial number
            content.ReadEncodedValue(); // algorithm
            content.ReadEncodedValue(); // issuer
            var validity = content.ReadSequence();
            return new CertificateLife(ReadTime(validity), ReadTime(validity));
        }
        catch (AsnContentException)
        {
            return null;
        }
    }

    private static DateTimeOffset ReadTime(AsnReader validity) =>
        validity.PeekTag().HasSameClassAndValue(Asn1Tag.UtcTime) ? validity.ReadUtcTime() : validity.ReadGeneralizedTime();
}
