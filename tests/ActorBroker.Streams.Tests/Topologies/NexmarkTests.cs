using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Samples.Streams;
using ActorBroker.Streams.Tests.Support;

namespace ActorBroker.Streams.Tests.Topologies;

/// <summary>The Nexmark sample gives the results of the same queries in LINQ.</summary>
public sealed class NexmarkTests(StreamNode node) : IClassFixture<StreamNode>
{
    private const long WindowMs = 1000;

    private static readonly (string Topic, long Key, object Value, DateTimeOffset Time)[] Events =
        [.. NexmarkEvents.From(Script.At(1_000_250), new Random(1)).Take(2500)];

    private static readonly Bid[] Bids = [.. Events.Select(e => e.Value).OfType<Bid>()];
    private static readonly Auction[] Auctions = [.. Events.Select(e => e.Value).OfType<Auction>()];
    private static readonly Person[] Persons = [.. Events.Select(e => e.Value).OfType<Person>()];

    public static TheoryData<int> Queries => [.. Enumerable.Range(0, Nexmark.Queries)];

    [Theory]
    [MemberData(nameof(Queries))]
    public void Query_matches_its_reference(int query)
    {
        var (topology, output) = (Nexmark.Build(query, TimeSpan.FromMilliseconds(WindowMs)), Nexmark.OutputOf(query));
        var driver = new TopologyDriver(topology);
        foreach (var (topic, key, value, _) in Events.Where(e => topology.Sources.Exists(source => source.Topic == e.Topic)))
        {
            driver.Pipe(topic, key, JsonSerializer.Serialize(value));
        }

        driver.Advance(TimeSpan.FromMinutes(1));

        var actual = query switch
        {
            <= 2 => driver.Read<long, Bid>(output).Select(e => $"{e.Value}"),
            3 => driver.Read<long, string>(output).Select(e => $"{e.Key} {e.Value}"),
            4 => driver.Read<int, decimal>(output).GroupBy(e => e.Key, (key, all) => $"{key} {all.Last().Value}"),
            5 => driver.Read<long, long>(output).Select(e => $"{e.Key} {e.Value}"),
            6 => driver.Read<long, decimal>(output).GroupBy(e => e.Key, (key, all) => $"{key} {all.Last().Value}"),
            7 => driver.Read<long, Bid>(output).Select(e => $"{e.Key} {e.Value}"),
            _ => driver.Read<Windowed<long>, string>(output).Select(e => e.Value),
        };
        Assert.NotEmpty(Expected(query));
        Assert.Equal(Expected(query).Order(), actual.Order());
    }

    /// <summary>The timers of query 5 must wait for the windows of all upstream partitions.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Hot_items_are_right_on_three_partitions()
    {
        var (output, expected) = (Nexmark.OutputOf(5), Expected(5).Order().ToArray());
        await node.Client.Admin.CreateTopicAsync(new NewTopic(NexmarkEvents.Bids, 3));
        await node.Client.Admin.CreateTopicAsync(new NewTopic(output, 1));
        await using var producer = node.Client.CreateProducer<long, string>();
        await Task.WhenAll(Bids.Select(bid => producer.SendAsync(new(NexmarkEvents.Bids, bid.Auction, JsonSerializer.Serialize(bid)))));

        await using var running = new RunningTopology(node, Nexmark.Build(5, TimeSpan.FromMilliseconds(WindowMs)).IdleAfter(default));
        await running.UntilAsync(async () => (await node.ReadAsync<long, long>(output)).Length >= expected.Length);

        Assert.Equal(expected, (await node.ReadAsync<long, long>(output)).Select(e => $"{e.Key} {e.Value}").Order());
    }

    private static IEnumerable<string> Expected(int query)
    {
        var closed =
            from auction in Auctions
            let prices = Bids.Where(bid => bid.Auction == auction.Id && bid.Time < auction.Expires).Select(bid => bid.Price)
            where prices.Any()
            orderby auction.Expires, auction.Id
            select (Auction: auction, Price: prices.Max());
        var sellers = Auctions.Select(auction => (Auction: auction, Seller: Persons.Single(person => person.Id == auction.Seller)));
        return query switch
        {
            0 => Bids.Select(bid => $"{bid}"),
            1 => Bids.Select(bid => $"{bid with { Price = bid.Price * 0.908m }}"),
            2 => Bids.Where(bid => bid.Auction % 123 == 0).Select(bid => $"{bid}"),
            3 => sellers.Where(each => each is { Auction.Category: 10, Seller.State: "OR" or "ID" or "CA" })
                .Select(each => $"{each.Auction.Id} {each.Seller.Name}"),
            4 => closed.GroupBy(each => each.Auction.Category, (key, all) => $"{key} {all.Average(each => each.Price)}"),
            5 =>
                from bid in Bids
                from hop in Enumerable.Range(0, 5)
                group bid by EndOf(bid.Time, WindowMs / 5) + (hop * WindowMs / 5) into window
                let counts = window.CountBy(bid => bid.Auction).ToArray()
                from count in counts
                where count.Value == counts.Max(each => each.Value)
                select $"{window.Key} {count.Key}",
            6 => closed.GroupBy(each => each.Auction.Seller, (key, all) => $"{key} {all.TakeLast(10).Average(each => each.Price)}"),
            7 => Bids.GroupBy(bid => EndOf(bid.Time, WindowMs), (end, all) => $"{end} {all.MaxBy(bid => bid.Price)}"),
            _ => sellers.Where(each => EndOf(each.Auction.Time, WindowMs) == EndOf(each.Seller.Time, WindowMs))
                .Select(each => each.Seller.Name).Distinct(),
        };

        static long EndOf(DateTimeOffset time, long sizeMs) => ((time.ToUnixTimeMilliseconds() / sizeMs) + 1) * sizeMs;
    }
}
