using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Security.Tls;

/// <summary>Which part of a client certificate is the user name.</summary>
internal enum CertificateUser
{
    /// <summary>The common name of its subject.</summary>
    Cn,

    /// <summary>All of its subject, as Kafka writes it: <c>CN=alice,OU=etl,O=Example</c>.</summary>
    Subject,

    /// <summary>Its DNS name, which has to be the only one.</summary>
    Dns,
}

/// <summary>Extracts the user name from a validated certificate. It parses the encoded name instead of its text, since an O attribute may
/// contain "x,CN=admin".</summary>
internal static class CertificateNames
{
    private const string CommonName = "2.5.4.3";
    private const string Escaped = ",+\"\\<>;=";

    /// <returns>Null: it has no such name, or several.</returns>
    public static string? UserOf(X509Certificate2 certificate, CertificateUser from) => from switch
    {
        CertificateUser.Cn => SingleOrNull(Parts(certificate).Where(part => part.Oid.Value == CommonName).Select(part => part.Value)),
        CertificateUser.Dns =>
            SingleOrNull(
                certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(names => names.EnumerateDnsNames())),
        _ => Parts(certificate).ToArray() is [_, ..] parts
            ? string.Join(',', parts.Reverse().Select(part => $"{NameOf(part.Oid)}={Escape(part.Value)}"))
            : null,
    };

    private static string? SingleOrNull(IEnumerable<string> names) => names.ToArray() is [{ Length: > 0 } name] ? name : null;

    private static IEnumerable<(Oid Oid, string Value)> Parts(X509Certificate2 certificate)
    {
        foreach (var part in certificate.SubjectName.EnumerateRelativeDistinguishedNames(reversed: false))
        {
            if (part.HasMultipleElements)
            {
                foreach (var element in Elements(part.RawData))
                {
                    yield return element;
                }
            }
            else
            {
                yield return (part.GetSingleElementType(), part.GetSingleElementValue() ?? "");
            }
        }
    }

    /// <summary>Parses a multi-valued RDN (X.501, 9.3), which .NET does not.</summary>
    private static List<(Oid Oid, string Value)> Elements(ReadOnlyMemory<byte> part)
    {
        var elements = new List<(Oid, string)>();
        var all = new AsnReader(part, AsnEncodingRules.DER).ReadSetOf();
        while (all.HasData)
        {
            var element = all.ReadSequence();
            var type = new Oid(element.ReadObjectIdentifier());
            elements.Add((type, element.ReadCharacterString((UniversalTagNumber)element.PeekTag().TagValue)));
        }

        return elements;
    }

    private static string NameOf(Oid type) => type.FriendlyName is { Length: > 0 and <= 6 } name ? name : type.Value!;

    /// <summary>RFC 4514, 2.4.</summary>
    private static string Escape(string value) =>
        string.Concat(
            value.Select(character => Escaped.Contains(character, StringComparison.Ordinal) ? $"\\{character}" : character.ToString()));
}
