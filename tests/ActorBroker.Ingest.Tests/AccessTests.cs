using ActorBroker.Client;
using ActorBroker.Ingest.Otlp;
using ActorBroker.Messages;
using static ActorBroker.Ingest.Tests.Support.Bodies;
using static ActorBroker.Ingest.Tests.Support.IngestNode;

namespace ActorBroker.Ingest.Tests;

/// <summary>Who may send OTLP.</summary>
public sealed class AccessTests
{
    private const string Key = "broker.ingest.write-keys.app { otlp-prefix = app, topic = clicks, origins = \"*\" }";

    [Fact]
    public async Task A_user_needs_its_current_password_and_the_ACLs_of_the_HTTP_API()
    {
        await using var node = await StartAsync(Secured);
        await node.Admin.SetPasswordAsync("shop", Password);
        var write = new AccessRule(ResourceKind.Topic, "otel.", IsPrefix: true, "User:shop", "*", AccessOperation.Write, IsAllowed: true);

        (await node.PostAsync("/v1/logs", JsonLog)).Is(401);
        Assert.Equal("16", (await node.CallAsync(OtlpSignal.Logs.Service, Logs("a"), Basic("shop", "wrong"))).GrpcStatus);
        Assert.Equal("7", (await node.CallAsync(OtlpSignal.Logs.Service, Logs("a"), Basic("shop"))).GrpcStatus);
        await node.Admin.CreateAclsAsync([write]);
        (await node.PostAsync("/v1/logs", JsonLog, Basic("shop"))).Is(403, "Create");
        await node.Admin.CreateAclsAsync([write with { Operation = AccessOperation.Create }]);
        (await node.PostAsync("/v1/logs", JsonLog, Basic("shop"))).Is(200);
        await node.Admin.SetPasswordAsync("shop", "another");

        (await node.PostAsync("/v1/logs", JsonLog, Basic("shop"))).Is(401);
        (await node.PostAsync("/v1/logs", JsonLog, Basic("shop", "another"))).Is(200);
        Assert.Equal(2, (await node.RowsAsync("otel.logs", Basic("admin"))).Length);
    }

    [Fact]
    public async Task Guessed_passwords_are_limited_and_do_not_lock_out_a_known_exporter()
    {
        await using var node = await StartAsync(Secured);
        (await node.PostAsync("/v1/logs", JsonLog, Basic("admin"))).Is(200);

        var guesses = await Task.WhenAll(
            Enumerable.Range(0, 300).Select(guess => node.PostAsync("/v1/logs", JsonLog, Basic("admin", $"{guess}"))));

        Assert.Equal([401, 429], guesses.Select(guess => guess.Status).Distinct().Order());
        (await node.PostAsync("/v1/logs", JsonLog, Basic("admin"))).Is(200);
    }

    [Fact]
    public async Task A_tokens_user_is_charged_its_quota()
    {
        using var folder = new TemporaryFolder();
        using var issuer = new TokenIssuer();
        await using var node = await StartAsync($"{Secured}\n{issuer.ConfigIn(folder.Path)}\nbroker.security.super-users = shop");
        var token = ("Authorization", $"Bearer {issuer.Issue("'sub': 'shop'")}");
        await node.Admin.AlterQuotaAsync([new("user", "shop")], new Dictionary<string, double> { ["producer_byte_rate"] = 1024 });

        (await node.PostAsync("/v1/logs", Logs(new string('x', 500_000)), token, Protobuf)).Is(200);

        (await node.PostAsync("/v1/logs", JsonLog, token)).Is(429, "producer_byte_rate");
        Assert.Equal("14", (await node.CallAsync(OtlpSignal.Logs.Service, Logs("a"), token)).GrpcStatus);
    }

    [Fact]
    public async Task A_write_key_needs_no_user_on_a_secured_node_and_creates_no_topic()
    {
        await using var node = await StartAsync($"{Secured}\n{Key}");
        var key = ("X-Write-Key", "app");

        (await node.PostAsync("/v1/logs", JsonLog, key)).Is(503, "actorbroker topics create app.logs");
        await node.CreateAsync("app.logs");
        await node.CreateAsync("clicks");

        (await node.PostAsync("/v1/logs", JsonLog, key, ("Origin", "https://shop.example"))).Is(200);
        (await node.PostAsync("/v1/track", Click, key)).Is(200);
        Assert.Equal("0", (await node.CallAsync(OtlpSignal.Logs.Service, Logs("a"), key)).GrpcStatus);
        (await node.GetAsync("/subjects", key, Basic("app", ""))).Is(401);
    }

    [Fact]
    public async Task An_unsecured_node_with_a_key_takes_anonymous_OTLP_only_from_its_own_machine()
    {
        await using var node = await StartAsync(Key);

        (await node.PostAsync("/v1/logs", JsonLog)).Is(200);
        (await node.PostAsync("/v1/logs", JsonLog, ("Origin", "null"))).Is(401, "web page");
        (await node.PostAsync("/v1/logs", JsonLog, ("X-Forwarded-For", "203.0.113.9"))).Is(401, "X-Write-Key");
        (await node.PostAsync("/v1/logs", JsonLog, ("X-Forwarded-For", "203.0.113.9"), Basic("any"))).Is(401, "X-Write-Key");
    }

    [Fact]
    public async Task A_local_proxy_does_not_make_its_clients_local()
    {
        await using var node = await StartAsync($"{Key}\nbroker.http.proxies = \"127.0.0.1\"");

        (await node.PostAsync("/v1/logs", JsonLog, ("X-Forwarded-For", "203.0.113.9"))).Is(401);
    }

    [Fact]
    public async Task Without_auto_creation_a_missing_topic_is_retried()
    {
        await using var node = await StartAsync("broker.topics.auto-create = off\nbroker.ingest.otlp-prefix = telemetry");

        (await node.PostAsync("/v1/logs", JsonLog)).Is(503, "actorbroker topics create telemetry.logs");
    }
}
