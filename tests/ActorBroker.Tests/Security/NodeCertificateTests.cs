using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Kafka.Messages;
using ActorBroker.Security.Tls;
using ActorBroker.Tests.Observability;
using ActorBroker.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Security;

public sealed class NodeCertificateTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2020, 6, 1, 0, 0, 0, TimeSpan.Zero));

    [Theory]
    [InlineData(100, true, "^$")]
    [InlineData(5, true, "^the node's certificate expires at 2020-06-06 .*node.pem")]
    [InlineData(-1, true, "^the node's certificate is valid only from .* to 2020-05-31 .*node.pem")]
    [InlineData(100, false, "node.pem is not trusted by the CAs in .*other.pem")]
    public void Problems_are_reported_at_the_start(int daysLeft, bool isTrusted, string expected)
    {
        var file = Write("node", daysLeft);
        var settings = new TlsSettings(file, file, isTrusted ? file : Write("other", 100), []);
        List<string> warnings = [];

        new NodeCertificates(settings, _clock, warnings.Add).WarnAtStart();

        Assert.Matches(expected, string.Join('\n', warnings));
    }

    [Theory]
    [InlineData(100, null)]
    [InlineData(5, "certificate-expiring")]
    [InlineData(-1, "certificate-expired")]
    public async Task Expiry_shows_in_the_metric_and_in_the_notices(int daysLeft, string? notice)
    {
        var file = Write("node", daysLeft).Replace('\\', '/');
        var config = $$"""broker.security { certificate = "{{file}}", certificate-key = "{{file}}" }""";
        using var meter = new MeterReading(node: 681);
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 681, Config = config, Clock = _clock });
        await using var client = await KafkaClient.ConnectAsync(node);
        var described = await client.AskAsync<DescribeNodeMetricsResponse>(new DescribeNodeMetricsRequest(), 0);

        Assert.Equal(daysLeft * 86_400, meter.Read()["certificate.remaining"]);
        Assert.Equal(notice, described.Metrics!.Notices.SingleOrDefault()?.Kind);
    }

    [Fact]
    public async Task Expired_certificate_for_the_Akka_port_fails_the_start_with_its_file_and_date()
    {
        var file = Write("node", -1).Replace('\\', '/');
        var config = $$"""
            akka.remote.dot-netty.tcp.enable-ssl = on
            broker.security { certificate = "{{file}}", certificate-key = "{{file}}", authorities = "{{file}}", nodes = node }
            """;

        var failure = await Assert.ThrowsAsync<NodeStartException>(() => BrokerNode.StartAsync(new BrokerNodeOptions { Config = config }));

        Assert.Matches("to 2020-05-31 .*put a valid one into .*node.pem", failure.Message);
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>A self-signed certificate with its key.</summary>
    private string Write(string name, int daysLeft)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (now, file) = (_clock.GetUtcNow(), Path.Combine(_folder.Path, $"{name}.pem"));
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(now.AddDays(-30), now.AddDays(daysLeft));
        File.WriteAllLines(file, [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
        return file;
    }
}
