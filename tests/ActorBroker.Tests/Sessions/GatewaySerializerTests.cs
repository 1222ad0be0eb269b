using System.Runtime.Serialization;
using ActorBroker.Messages.Door;

namespace ActorBroker.Tests.Sessions;

public sealed class GatewaySerializerTests
{
    private readonly GatewaySerializer _serializer = new(null!);

    [Fact]
    public void Messages_round_trip()
    {
        var produce = new Produce(
            "t", "k", null, 1)
        { Partition = 2, TimestampMs = 3, Headers = [new("h", null), new("i", "x"u8.ToArray())] };
        var read = RoundTrip(produce);
        Assert.Equal(
            (produce.Topic, "k", null, 1L, 2, 3L),
            (read.Topic, Text(read.Key), Text(read.Value), read.Correlation, read.Partition, read.TimestampMs));
        Assert.Equal([("h", null), ("i", "x")], read.Headers.Select(header => (header.Name, Text(header.Value))));
        Assert.Equal((null, null), (RoundTrip(new Produce("t", "k", "v")).Partition, RoundTrip(new Produce("t", "k", "v")).TimestampMs));
        var records = RoundTrip(new Records("t", 1, 2, 3, [new GatewayRecord(1, 5, null, "v"u8.ToArray(), [])], 4));
        Assert.Equal(
            (1, 2L, 3L, 4L, "v"),
            (records.Partition, records.Next, records.End, records.Correlation, Assert.Single(records.Items).ValueText));
        Assert.All(
            new IGatewayMessage[]
            {
                new Produced("t", 1, 2, 3), new ProduceFailed("t", "why", true, 3), new ReadFailed("t", 1, "why", false, 3),
                new Read("t", 1, Read.Earliest, 5) { WaitMax = TimeSpan.FromSeconds(6), Correlation = 7 },
                // PassedOn wraps a request that one gateway forwards to another.
                new PassedOn(new Read("t", 1, 2)),
            },
            message => Assert.Equal(message, RoundTrip(message)));
    }

    /// <summary>Other releases write these bytes, so they must never change.</summary>
    [Theory]
    [InlineData("D1", "01000000740100000002000000000000000300000000000000")]
    [InlineData("R1", "010000007401000000020000000000000005000000701700000700000000000000")]
    public void Wire_format_is_unchanged(string manifest, string hex)
    {
        IGatewayMessage message = manifest == "D1"
            ? new Produced("t", 1, 2, 3)
            : new Read("t", 1, 2, 5) { WaitMax = TimeSpan.FromSeconds(6), Correlation = 7 };
        Assert.Equal((manifest, hex), (_serializer.Manifest(message), Convert.ToHexStringLower(_serializer.ToBinary(message))));
    }

    [Theory]
    [InlineData("P1", "ffffff7f")]
    [InlineData("P1", "fefffffF")]
    [InlineData("S1", "01000000740000000000000000000000000000000000000000ffffff7f")]
    [InlineData("D1", "0100000074")]
    [InlineData("N1", "020000004e31020000004e31")]
    [InlineData("X9", "")]
    public void Length_beyond_the_data_is_rejected(string manifest, string hex) =>
        Assert.Throws<SerializationException>(() => _serializer.FromBinary(Convert.FromHexString(hex), manifest));

    private T RoundTrip<T>(T message)
        where T : IGatewayMessage => (T)_serializer.FromBinary(_serializer.ToBinary(message), _serializer.Manifest(message));

    private static string? Text(ReadOnlyMemory<byte>? bytes) => bytes is { } there ? System.Text.Encoding.UTF8.GetString(there.Span) : null;
}
