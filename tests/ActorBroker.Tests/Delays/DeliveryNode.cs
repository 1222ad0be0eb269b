using System.Text;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages.Door;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Delays;

/// <summary>A node whose wall clock only the test advances, with a connection and helper methods.</summary>
public sealed class DeliveryNode : IAsyncLifetime, IAsyncDisposable
{
    /// <summary>A node ID that no other node in the test process has, so that tests can select this node's metrics.</summary>
    public const int Id = 81;

    private readonly WallClock _clock = new();
    private readonly TemporaryFolder _folder = new();
    private int _probes;

    internal BrokerNode Node { get; private set; } = null!;

    internal KafkaClient Client { get; private set; } = null!;

    internal long NowMs => _clock.NowMs;

    public async Task InitializeAsync()
    {
        Node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            NodeId = Id,
            Clock = _clock,
            DataFolder = _folder.Path,
            Set = ["broker.storage.retention-check-interval=100ms"],
        });
        Client = await KafkaClient.ConnectAsync(Node);
    }

    public async Task DisposeAsync()
    {
        await StopAsync();
        _folder.Dispose();
    }

    async ValueTask IAsyncDisposable.DisposeAsync() => await DisposeAsync();

    internal async Task StopAsync()
    {
        Client.Dispose();
        await Node.StopAsync();
    }

    internal void Pass(TimeSpan time) => _clock.NowMs += (long)time.TotalMilliseconds;

    /// <param name="records">Each as <c>key:value header=text header=text</c>; key and headers may be missing.</param>
    internal byte[] Batch(BatchWriter batch, params string[] records)
    {
        foreach (var words in records.Select(record => record.Split(' ')))
        {
            var content = words[0].Split(':');
            RecordHeader[] headers =
                [.. words.Skip(1).Select(word => word.Split('=', 2))
                    .Select(header => new RecordHeader(header[0], Utf8(header.ElementAtOrDefault(1))))];
            batch.Add(NowMs, Utf8(content.Length > 1 ? content[0] : null), Utf8(content[^1]), headers);
        }

        return batch.ToArray();
    }

    internal Task<ProduceResponse.PartitionProduceResponse> TrySendAsync(string topic, params string[] records) =>
        Client.ProduceBatchAsync(topic, 0, Batch(new BatchWriter(), records));

    /// <returns>The offset in the response.</returns>
    internal async Task<long> SendAsync(string topic, params string[] records)
    {
        var response = await TrySendAsync(topic, records);
        Assert.Equal((ErrorCode.None, null), ((ErrorCode)response.ErrorCode, response.ErrorMessage));
        return response.BaseOffset;
    }

    /// <summary>All readable records once everything due is released. To know when that is, it sends a probe record that is due now and
    /// waits for it. A <c>GatewayRecord</c> is the record type of the Akka gateway's API.</summary>
    internal async Task<GatewayRecord[]> DueAsync(string topic)
    {
        var probe = $"probe-{++_probes}";
        await SendAsync(topic, $"{probe}:{probe} deliver-after=0");
        var read = await Eventually.GetAsync(() => Node.ReadAsync(topic), records => records.Any(record => record.ValueText == probe));
        return [.. read.Where(record => record.ValueText?.StartsWith("probe-", StringComparison.Ordinal) != true)];
    }

    /// <summary>The records that <see cref="DueAsync"/> returns, in the text format that <see cref="Batch"/> accepts.</summary>
    internal async Task<string[]> TextsAsync(string topic) => [.. (await DueAsync(topic)).Select(Text)];

    internal async Task<string[]> AwaitAsync(string topic, int count) =>
        [.. (await Eventually.GetAsync(() => Node.ReadAsync(topic), records => records.Count >= count)).Select(Text)];

    internal static string Text(GatewayRecord record) => string.Join(' ', [
        record.Key is { } key ? $"{Encoding.UTF8.GetString(key.Span)}:{record.ValueText}" : record.ValueText,
        .. record.Headers.Select(
            header => header.Value is { } value ? $"{header.Name}={Encoding.UTF8.GetString(value.Span)}" : header.Name)]);

    private static byte[]? Utf8(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);

    private sealed class WallClock : TimeProvider
    {
        private long _nowMs = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

        public long NowMs
        {
            get => Volatile.Read(ref _nowMs);
            set => Volatile.Write(ref _nowMs, value);
        }

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(NowMs);
    }
}
