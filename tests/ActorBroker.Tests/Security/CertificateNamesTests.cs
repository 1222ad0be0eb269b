using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Security.Tls;

namespace ActorBroker.Tests.Security;

/// <summary>How a certificate maps to a principal.</summary>
public sealed class CertificateNamesTests
{
    [Theory]
    [InlineData("CN=alice, O=Example", "alice", "CN=alice,O=Example")]
    [InlineData("O=\"x,CN=admin\"", null, "O=x\\,CN\\=admin")]    // an O that looks like a CN is not a CN
    [InlineData("CN=alice, CN=admin", null, "CN=alice,CN=admin")]
    public void Name_is_parsed_from_its_encoding_and_not_its_text(string subject, string? commonName, string whole)
    {
        using var certificate = Make(new X500DistinguishedName(subject));

        Assert.Equal(commonName, CertificateNames.UserOf(certificate, CertificateUser.Cn));
        Assert.Equal(whole, CertificateNames.UserOf(certificate, CertificateUser.Subject));
    }

    [Theory]
    [InlineData("RULE:^CN=(.*?),OU=services.*$/$1/L, DEFAULT", "CN=Shop, OU=services, O=Example", "shop")]
    [InlineData("RULE:^CN=(.*?),OU=services.*$/$1/L, DEFAULT", "CN=Shop, OU=people", "CN=Shop,OU=people")]
    [InlineData(@"RULE:CN=(\w+),OU=(\w{1,9})/$2\/$1/U,RULE:.*/other/", "CN=shop, OU=etl", "ETL/SHOP")]
    [InlineData("RULE:CN=admin/root/", "CN=administrator", null)]
    [InlineData("RULE:.*CN=([^,]+).*/$1/", "O=\"x,CN=admin\"", null)]
    [InlineData("RULE:CN=guest//, DEFAULT", "CN=guest", null)]
    // Would take years with backtracking.
    [InlineData("RULE:CN=(a|aa|a+)+b/$1/", "CN=aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab!", null)]
    public void First_rule_that_matches_the_whole_name_gives_the_user(string rules, string subject, string? user)
    {
        using var certificate = Make(new X500DistinguishedName(subject));

        Assert.Equal(user, NameRules.Parse(rules).UserOf(CertificateNames.UserOf(certificate, CertificateUser.Subject)!));
    }

    /// <summary>X.501 lets one part of a name have several elements.</summary>
    [Fact]
    public void Multi_valued_name_parts_are_split()
    {
        var name = new AsnWriter(AsnEncodingRules.DER);
        using (name.PushSequence())
        using (name.PushSetOf())
        {
            foreach (var (type, value) in new[] { ("2.5.4.3", "alice"), ("2.5.4.11", "etl") })
            {
                using (name.PushSequence())
                {
                    name.WriteObjectIdentifier(type);
                    name.WriteCharacterString(UniversalTagNumber.UTF8String, value);
                }
            }
        }

        using var certificate = Make(new X500DistinguishedName(name.Encode()));

        Assert.Equal("alice", CertificateNames.UserOf(certificate, CertificateUser.Cn));
    }

    [Fact]
    public void DNS_name_is_used_only_if_it_is_the_only_one()
    {
        using var one = Make(new X500DistinguishedName("CN=x"), "orders.example.com");
        using var two = Make(new X500DistinguishedName("CN=x"), "orders.example.com", "admin.example.com");

        Assert.Equal("orders.example.com", CertificateNames.UserOf(one, CertificateUser.Dns));
        Assert.Null(CertificateNames.UserOf(two, CertificateUser.Dns));
    }

    private static X509Certificate2 Make(X500DistinguishedName subject, params string[] names)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var others = new SubjectAlternativeNameBuilder();
        Array.ForEach(names, others.AddDnsName);
        if (names.Length > 0)
        {
            request.CertificateExtensions.Add(others.Build());
        }

        return request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
    }
}
