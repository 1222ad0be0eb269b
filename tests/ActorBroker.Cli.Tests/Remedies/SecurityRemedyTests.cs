using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Remedies;

[Trait(Tier.Name, Tier.Integration)]
public sealed class SecurityRemedyTests : RemedyFixture
{
    private string CertificateFile => Cluster.Folder["node.pem"];

    [Theory]
    [Trait("Remedy", "certificate-expiring")]
    [Trait("Remedy", "certificate-expired")]
    [InlineData(5, "certificate-expiring")]
    [InlineData(-1, "certificate-expired")]
    public async Task A_running_node_serves_its_renewed_certificate(int daysLeft, string check)
    {
        WriteCertificate(daysLeft);
        var file = CertificateFile.Replace('\\', '/');
        Adjust = (_, options) => With(
            options, $"broker.security.certificate=\"{file}\"", $"broker.security.certificate-key=\"{file}\"",
            "broker.kafka.listeners.tls.port=0", "broker.kafka.listeners.tls.protocol=ssl");
        await StartAsync();
        var finding = await User.ExpectAsync(check, "1", "doctor");

        WriteCertificate(daysLeft: 100);

        await ExpectRecoveredAsync();
        await finding.RunAsync();
        await File.WriteAllLinesAsync(Cluster.Folder["client"], ["security.protocol=SSL", $"ssl.ca.location={file}"]);
        var port = Cluster.Node.Advertised.Single(address => address.Listener == "tls").Port;
        await ExpectSecureAsync("--bootstrap", $"127.0.0.1:{port}", "--client-config", Cluster.Folder["client"]);
    }

    [Fact]
    [Trait("Remedy", "open-to-strangers")]
    public async Task A_node_that_restarts_with_the_generated_settings_keeps_its_records_and_refuses_other_clients()
    {
        // The machine's own name is no loopback address to doctor. The command writes below the working directory.
        var host = Dns.GetHostName();
        Adjust = (_, options) => With(
            options, "broker.kafka.host=0.0.0.0", $"broker.kafka.advertised-host=\"{host}\"", "broker.security.unsecured-ports=kafka");
        await StartAsync();

        await User.FollowAsync("open-to-strangers", null, $"security init closed --node {host}");
        try
        {
            Adjust = (_, options) =>
                options with { ConfigFile = Path.Combine("closed", "node-1", "node.hocon"), AkkaPort = 0, HttpPort = -1 };
            await Cluster.RestartAsync();

            await ExpectSecureAsync(
                "--bootstrap", $"{host}:{Cluster.Node.KafkaPort}", "--client-config", Path.Combine("closed", "client.properties"));
            await Cluster.RefusalAsync("consume orders");
        }
        finally
        {
            Directory.Delete("closed", recursive: true);
        }
    }

    private static async Task ExpectSecureAsync(params string[] options)
    {
        await new DoctorUser(options).ExpectQuietAsync();
        Assert.Equal(Orders, (await CliRun.OfAsync(["consume", "orders", "--format", "%o=%v ", .. options])).Ok().Output);
    }

    private void WriteCertificate(int daysLeft)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-30), now.AddDays(daysLeft));
        File.WriteAllLines(CertificateFile, [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
    }
}
