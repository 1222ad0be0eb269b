using System.Security.Cryptography.X509Certificates;
using ActorBroker.Connect.Tests.Http;

namespace ActorBroker.Connect.Tests.Stores;

[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(StoreServers))]
public sealed class AuthorityTests(StoreServers servers, SharedHarness shared) : IClassFixture<SharedHarness>
{
    [SkippableTheory, InlineData("redis"), InlineData("opensearch")]
    public async Task A_named_authority_is_checked_and_needs_TLS(string kind)
    {
        var redis = servers.Redis;
        await redis.StartAsync();
        StoreServers.WriteCertificate(Directory.CreateDirectory($"{redis.Folder}/other").FullName);
        using var certificate = X509Certificate2.CreateFromPemFile($"{redis.Folder}/both.pem");
        await using WebServer http = await WebServer.StartAsync(_ => new(200, "{}")),
            https = await WebServer.StartAsync(_ => new(200, "{}"), certificate);
        var (plain, secure, setting) = kind == "redis"
            ? (redis.Url, $"rediss://127.0.0.1:{redis.TlsPort}", "certificate=both.pem")
            : (http.Address, https.Address, "retries=0");

        Assert.Contains("TLS", await Sink(plain, "certificate.pem").FailureAsync(), StringComparison.Ordinal);
        Assert.Contains("certificate", await Sink(secure, "other/certificate.pem").FailureAsync(), StringComparison.Ordinal);
        await Sink(secure, "certificate.pem").WriteAsync();

        SinkDriver Sink(string to, string authorities) => new(() => (SinkConnector)new ConnectOptions().Kinds[kind](
            Batches.Context(redis.Folder, $"to={to}", $"authorities={authorities}", setting) with { Client = shared.Harness.Client }));
    }
}
