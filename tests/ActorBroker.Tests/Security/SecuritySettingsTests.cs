using ActorBroker.Messages.Configuration;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Security;

/// <summary>An incomplete security configuration fails startup. Otherwise the node would look secure without being so.</summary>
public sealed class SecuritySettingsTests
{
    private const string Administrator =
        "broker.security.administrators.admin=SCRAM-SHA-256$4096:AQIDBA==$gf1y+TUqZgNiWClGuHGKEpMBv2CUrDLvYcRRUpNGoDQ=:"
            + "gf1y+TUqZgNiWClGuHGKEpMBv2CUrDLvYcRRUpNGoDQ=";

    private const string AkkaTls = "akka.remote.dot-netty.tcp.enable-ssl=on";
    private const string Certificate = "broker.security={ certificate = a, certificate-key = b, authorities = c }";

    [Theory]
    [InlineData("broker.security.certificate", "broker.kafka.protocol=ssl")]
    [InlineData("broker.security.certificate", "broker.http.tls=on")]
    [InlineData("broker.security.certificate-key", "broker.security.certificate=a.crt")]
    [InlineData("broker.security.certificate", "broker.security.authorities=a.crt")]
    [InlineData(
        "broker.security.authorities", "broker.kafka.protocol=SASL_SSL", "broker.kafka.client-certificates=required",
        "broker.security.certificate=a", "broker.security.certificate-key=b")]
    [InlineData("broker.security.certificate", AkkaTls)]
    [InlineData("broker.security.nodes", AkkaTls, Certificate)]
    [InlineData("broker.security.nodes", AkkaTls, Certificate, "broker.security.nodes=node-1, *")]
    [InlineData("broker.security.super-users", "broker.security.super-users=root, Group:admins", "broker.security.authorization=on")]
    [InlineData("broker.kafka.client-certificates", "broker.kafka.client-certificates=wanted")]
    [InlineData("broker.kafka.protocol", "broker.kafka.protocol=tls")]
    [InlineData("broker.kafka.mechanisms", "broker.kafka.protocol=sasl_plaintext", "broker.kafka.mechanisms=GSSAPI")]
    [InlineData("broker.security.oauth.keys", "broker.security.oauth.groups-claim=groups")]
    [InlineData("broker.security.oauth.console.client-id", "broker.security.oauth.console.client-secret=s")]
    [InlineData("broker.security.oauth.console.url", "broker.security.oauth.console.client-id=c")]
    [InlineData("broker.security.oauth.console.url",
        "broker.security.oauth.console.client-id=c", "broker.security.oauth.console.url=http://console.example")]
    [InlineData("broker.security.oauth.console.url",
        "broker.security.oauth.console.client-id=c", "broker.security.oauth.console.url=https://example.com/broker")]
    [InlineData("broker.security.oauth.issuer",
        "broker.security.oauth.console.client-id=c", "broker.security.oauth.console.url=https://console.example")]
    [InlineData("broker.security.oauth.keys", "broker.kafka.protocol=sasl_plaintext", "broker.kafka.mechanisms=OAUTHBEARER")]
    [InlineData("broker.security.oauth.audience", "broker.security.oauth.keys=https://x/keys", "broker.security.oauth.issuer=x")]
    [InlineData(
        "broker.security.oauth.keys", "broker.security.oauth.keys=http://x/keys", "broker.security.oauth.issuer=x",
        "broker.security.oauth.audience=y")]
    [InlineData("broker.security.authorization", "broker.security.authorization=on", "broker.kafka.protocol=sasl_plaintext")]
    [InlineData("broker.security.authorization", "broker.security.authorization=on", Administrator)]
    [InlineData("broker.security.administrators.admin", "broker.security.administrators.admin=secret")]
    [InlineData("broker.security.super-users", "broker.security.super-users=root")]
    [InlineData("broker.security.certificate-user-rules", "broker.security.certificate-user-rules=DEFAULT, RULE:a/b")]
    [InlineData("broker.security.certificate-user-rules", @"broker.security.certificate-user-rules=RULE:(a+)\1/$1/")]
    public void Missing_or_invalid_setting_is_reported(string key, params string[] settings)
    {
        var refused = Assert.Throws<SettingsException>(
            () => BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions { Set = settings })));

        Assert.Equal(key, refused.Key);
        Assert.DoesNotContain("secret", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("proxies", "proxies = \"10.0.0.5, nginx\"")]
    [InlineData("proxies", "proxies = \"10.1\"")]
    [InlineData("proxies", "proxies = \"10.0.0.0/33\"")]
    [InlineData("proxies", "proxies = \"0.0.0.0/0\"")]
    [InlineData("public-url", "public-url = \"https://broker.example\"")]
    [InlineData("public-url", "proxies = \"::1\", public-url = \"https://example.com/broker\"")]
    [InlineData("public-url", "proxies = \"::1\", public-url = \"http://broker.example\"")]
    [InlineData("session-secret", "session-secret = hush")]
    public void Invalid_proxy_setting_is_reported(string name, string settings)
    {
        var refused = Assert.Throws<SettingsException>(
            () => BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions { Config = $"broker.http {{ {settings} }}" })));

        Assert.Equal($"broker.http.{name}", refused.Key);
        Assert.DoesNotContain("hush", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "broker.http.port=0")]
    [InlineData(null, "broker.http.host=0.0.0.0")]    // the HTTP port is off
    [InlineData("may read, write and delete everything", "broker.kafka.host=0.0.0.0")]
    [InlineData("not only the administrators", Administrator)]
    [InlineData(
        "all the issuer's applications", "broker.security.oauth.keys=https://x/keys", "broker.security.oauth.issuer=x",
        "broker.security.oauth.audience=*")]
    [InlineData("without authentication", "broker.http.host=0.0.0.0", "broker.http.port=0")]
    [InlineData(
        "broker.http.tls", "broker.http.host=0.0.0.0", "broker.http.port=0", Administrator, "broker.security.authorization=on",
        "broker.kafka.protocol=sasl_plaintext")]
    [InlineData(
        "can join the cluster", "akka.remote.dot-netty.tcp.hostname=0.0.0.0", Administrator, "broker.security.authorization=on",
        "broker.kafka.protocol=sasl_plaintext")]
    public void Unsecured_access_is_reported_in_one_line(string? warning, params string[] settings)
    {
        var config = NodeConfig.Build(new BrokerNodeOptions { Set = settings });

        var lines = NodeSecurity.SecurityWarnings(BrokerSettings.Read(config), config);

        if (warning is null) Assert.Empty(lines);
        else Assert.Contains(warning, Assert.Single(lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unreadable_certificate_is_reported_by_name()
    {
        using var folder = new TemporaryFolder();
        var options =
            new BrokerNodeOptions
            {
                Set = ["broker.kafka.protocol=ssl", $"broker.security.certificate={folder.Path}/none.crt",
                    $"broker.security.certificate-key={folder.Path}/none.key"],
            };

        Assert.Contains(
            "none.crt", (await Assert.ThrowsAsync<NodeStartException>(() => BrokerNode.StartAsync(options))).Message,
            StringComparison.Ordinal);
    }
}
