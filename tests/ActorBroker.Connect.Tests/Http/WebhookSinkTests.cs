using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Connect.Http;

namespace ActorBroker.Connect.Tests.Http;

public sealed class WebhookSinkTests(SharedHarness shared) : IClassFixture<SharedHarness>
{
    /// <summary>The secret of the example in the Standard Webhooks specification.</summary>
    private const string Secret = "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    private readonly ConnectHarness _harness = shared.Harness;

    [Fact]
    public void Signature_matches_the_Standard_Webhooks_example() => Assert.Equal(
        "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
        new WebhookSigner(_harness.Context("hook", $"secret=whsec_{Secret}").Settings)
            .Sign("msg_p5jXN8AQM9LWM0D4loKWxJek", 1614265330, """{"test": 2432232314}"""u8.ToArray()));

    [Fact]
    public async Task Records_are_posted_in_order_signed_and_with_stable_ids_across_retries_and_restarts()
    {
        var failures = new Queue<Reply>([new(429, "", ("Retry-After", "1")), new(0), new(503), new(404)]);
        await using var server = await WebServer.StartAsync(
            received => failures.TryDequeue(out var failure) ? failure : new(received.Body == "bad" ? 422 : 204));
        await _harness.ProduceAsync("orders", ("ä b", "first"), (null, "bad"), ("gone", null));
        await _harness.CreateAsync(
            "hook", "http", "topics=orders", $"to={server.Address}", $"secret={TestSecrets.ReferenceTo(Secret)}", "retry-pause=1ms");

        Assert.Equal("bad", Assert.Single(await _harness.ReadAsync("hook-dead-letters", 1)).Value);
        var received = await Eventually.GetAsync(server.Requests.ToArray, all => all[^1].Headers.ContainsKey("record-tombstone"));
        Assert.Equal(["first", "bad", ""], received.DistinctBy(each => each.Headers["webhook-id"]).Select(each => each.Body));
        Assert.True(Stopwatch.GetElapsedTime(received[0].At, received[1].At) > TimeSpan.FromSeconds(0.9));
        Assert.Equal("ä b", Uri.UnescapeDataString(received[0].Headers["record-key"]));
        foreach (var (_, _, headers, body, _) in received)
        {
            var hash = HMACSHA256.HashData(
                Convert.FromBase64String(Secret), Encoding.UTF8.GetBytes($"{headers["webhook-id"]}.{headers["webhook-timestamp"]}.{body}"));
            Assert.Equal($"v1,{Convert.ToBase64String(hash)}", headers["webhook-signature"]);
        }
    }

    [Fact]
    public async Task Failed_authentication_fails_the_connector_without_revealing_secrets()
    {
        await using var server = await WebServer.StartAsync(received => new(401, received.Headers["Authorization"]));
        await _harness.ProduceAsync("bills", ("1", "{}"));
        var hook = await _harness.CreateAsync(
            "locked", "http", "topics=bills", $"to={server.Address}/token-in-path", "user=ada",
            $"password={TestSecrets.ReferenceTo("open-sesame")}");
        Assert.Equal(
            $"{server.Address} answers 401 (see the settings user, password and headers.NAME) Basic ***", await _harness.ErrorAsync(hook));
        await _harness.PauseAsync(hook);
    }
}
