using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Node;
using Microsoft.Extensions.Time.Testing;
using static ActorBroker.Ingest.Tests.Support.Bodies;

namespace ActorBroker.Ingest.Tests;

/// <summary>One sender cannot starve or delay another. The senders' addresses are only claimed, by a proxy on loopback.</summary>
public sealed class FairnessTests
{
    private const int Rate = ByteSizes.MiB, Seconds = 200, StepsPerSecond = 20;
    private const string Flooder = "203.0.113.9", Shop = "203.0.113.10", Route = "/v1/batch?writeKey=shop";
    private const string Settings = """
        broker.http.proxies = "127.0.0.1"
        broker.ingest.write-keys { shop.topic = clicks, other.topic = missing }
        """;

    private readonly FakeTimeProvider _clock = new();
    private readonly WriteKeyRate _rate;

    public FairnessTests() => _rate = new(new("shop", "clicks", null, new HashSet<string>(), Rate, false), _clock);

    [Theory]
    [InlineData(480_000, 40_000, 4)]
    [InlineData(480_000, 480_000, 2)]
    [InlineData(1000, 4_000_000, 10)]
    [InlineData(4_000_000, 400_000, 1)]
    public void A_sender_below_its_half_of_the_rate_is_never_refused(int floodBytes, int bytes, int everySeconds)
    {
        var (flooded, sent) = (0L, 0L);
        for (var step = 1; step <= Seconds * StepsPerSecond; step++, Tick())
        {
            while (TryAdmit(IPAddress.Parse(Flooder), floodBytes)) flooded += floodBytes;
            if (step % (everySeconds * StepsPerSecond) != 0) continue;
            Assert.True(TryAdmit(IPAddress.Parse(Shop), bytes), $"refused at step {step}");
            sent += bytes;
        }

        Assert.InRange((flooded + sent) / (double)Rate, Seconds, Seconds + 6);
    }

    [Fact]
    public void Senders_above_the_rate_get_equal_parts_of_it()
    {
        int[] sizes = [1000, 40_000, 480_000, 4_000_000];
        var sent = new long[sizes.Length];
        for (var step = 0; step < Seconds * StepsPerSecond; step++, Tick())
        {
            for (var i = 0; i < sizes.Length; i++)
            {
                while (TryAdmit(new IPAddress(i), sizes[i])) sent[i] += sizes[i];
            }
        }

        Assert.All(sent, bytes => Assert.InRange(bytes / (double)Rate, (Seconds / 4) - 1, (Seconds / 4) + 5));
    }

    [Fact]
    public void A_sender_that_waits_as_it_is_told_is_admitted()
    {
        while (TryAdmit(IPAddress.Parse(Flooder), 480_000)) Tick();
        _rate.Admit(IPAddress.Parse(Shop), 4_000_000);
        var seconds = Assert.Throws<HttpRefusal>(() => _rate.AdmitUnread(IPAddress.Parse(Shop))).RetrySeconds;

        for (var step = 0; step < seconds * StepsPerSecond; step++, Tick()) TryAdmit(IPAddress.Parse(Flooder), 480_000);

        Assert.True(seconds <= 8 && TryAdmit(IPAddress.Parse(Shop), 4_000_000), $"{seconds} s");
    }

    [Fact]
    public void New_addresses_do_not_multiply_the_rate_or_lock_out_small_requests()
    {
        var sent = 0L;
        for (var step = 0; step < Seconds * StepsPerSecond; step++, Tick())
        {
            if (TryAdmit(new IPAddress(step), 480_000)) sent += 480_000;
            if (step % StepsPerSecond == 0) Assert.True(TryAdmit(IPAddress.Parse(Shop), 1000), $"refused at step {step}");
        }

        Assert.InRange(sent / (double)Rate, Seconds - 1, Seconds + 18);
    }

    [Theory]
    [InlineData(Shop, "shop")]
    [InlineData(Shop, "other")]
    [InlineData(Flooder, "other")]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Refusals_of_one_sender_do_not_pause_the_errors_of_another(string address, string key)
    {
        await using var node = await IngestNode.StartAsync(Settings);
        var bomb = Gzip(new byte[4 * ByteSizes.MiB]);
        var flood = Enumerable.Range(0, 40).Select(_ => node.PostAsync(Route, bomb, From(Flooder))).ToArray();
        await Eventually.TrueAsync(() => flood.Count(request => request.IsCompleted) >= 4);

        (await node.PostAsync($"/v1/batch?writeKey={key}", Batch(Event(1)), From(address))).Is(503, "no topic");

        // A pause would have ended after those of the flood.
        Assert.True(flood.Count(request => !request.IsCompleted) > 20);
    }

    [Theory]
    [InlineData(24 * ByteSizes.KiB)]
    [InlineData(4 * ByteSizes.MiB)]
    [InlineData(32 * ByteSizes.MiB)]
    public void One_senders_requests_of_any_size_leave_memory_for_another(int bytes)
    {
        var (budget, admitted) = (new MemoryBudget(256 * ByteSizes.MiB), 0);
        while (budget.TryTake(bytes, bytes, sender: 1)) admitted++;

        Assert.True(budget.TryTake(30 * ByteSizes.MiB, 30 * ByteSizes.MiB, sender: 2));
        budget.Release((long)admitted * bytes, sender: 1);
        Assert.True(budget.TryTake(160 * ByteSizes.MiB, 160 * ByteSizes.MiB, sender: 1));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Stalled_uploads_leave_memory_for_the_large_batch_of_another_sender()
    {
        const int Uploads = 260;
        await using var node = await IngestNode.StartAsync($"{Settings}\nbroker.ingest.memory-max = 16m");
        await node.CreateAsync("clicks");
        var start = Encoding.ASCII.GetBytes(
            $"POST {Route} HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: {Flooder}\r\nContent-Length: 60000\r\n\r\n{new string(' ', 20_000)}");
        List<Socket> stalled = [];
        while (stalled.Count < Uploads)
        {
            stalled.Add(new(SocketType.Stream, ProtocolType.Tcp));
            await stalled[^1].ConnectAsync(IPAddress.Loopback, new Uri(node.Url).Port);
            await stalled[^1].SendAsync(start);
        }

        await Eventually.TrueAsync(() => stalled.Count(socket => socket.Available > 0) >= 20);

        (await node.PostAsync(Route, Batch(Enumerable.Repeat(Event(32_000), 15)), From(Shop))).Is(200);
        stalled.ForEach(socket => socket.Dispose());
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Guessed_passwords_do_not_lock_out_a_new_exporter()
    {
        await using var node = await IngestNode.StartAsync($"{Settings}\n{IngestNode.Secured}");
        using var done = new CancellationTokenSource();
        var refusals = 0;
        var guessing = Task.WhenAll(Enumerable.Range(0, 8).Select(async guess =>
        {
            while (!done.IsCancellationRequested)
            {
                var response = await node.PostAsync("/v1/logs", JsonLog, IngestNode.Basic("admin", $"{guess}"), From(Flooder));
                if (response.Status == 429) Interlocked.Increment(ref refusals);
            }
        }));
        await Eventually.TrueAsync(() => Volatile.Read(ref refusals) > 20);

        var first = await node.PostAsync("/v1/logs", JsonLog, IngestNode.Basic("admin"), From(Shop));

        await done.CancelAsync();
        await guessing;
        first.Is(200);
    }

    private static (string, string) From(string address) => ("X-Forwarded-For", address);

    private void Tick() => _clock.Advance(TimeSpan.FromSeconds(1) / StepsPerSecond);

    private bool TryAdmit(IPAddress sender, int bytes)
    {
        try
        {
            _rate.AdmitUnread(sender);
            _rate.Admit(sender, bytes);
            return true;
        }
        catch (HttpRefusal)
        {
            return false;
        }
    }
}
