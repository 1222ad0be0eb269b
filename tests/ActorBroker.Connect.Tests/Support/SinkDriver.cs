using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>Feeds the topic <c>items</c> to a sink, which is restarted for each batch. The sink's state (<c>SinkBatch.Notes</c>) survives,
/// as it does on a worker.</summary>
internal sealed class SinkDriver(Func<SinkConnector> create)
{
    private Dictionary<string, string> _sinkState = [];
    private long _next;

    /// <summary>The partition of the next batches.</summary>
    public int Partition { get; set; }

    /// <summary>The headers of the next records. As from a source, tombstones have none.</summary>
    public RecordHeader[] Headers { get; set; } = [];

    public static (string?, string?) Row(int id, string? value) => ($$"""{"id":{{id}}}""", value);

    public static (string?, string?) Change(int id, string after) => Row(id, $$"""{"op":"u","source":{},"after":{{after}}}""");

    /// <summary>A row with the field <c>v</c>, in Kafka Connect's JSON with a schema.</summary>
    public static (string?, string?) Typed(int id, string type, string value) => Row(id, $$"""
        {"schema":{"type":"struct","fields":[{"field":"v","type":"{{type}}","optional":true}]},"payload":{"v":{{value}} } }
        """);

    public async Task WriteAsync(params (string?, string?)[] records) => Assert.Empty(await RejectedAsync(records));

    /// <returns>Why the sink stopped.</returns>
    public async Task<string> FailureAsync(params (string?, string?)[] records) =>
        (await Assert.ThrowsAsync<ConnectorException>(() => RejectedAsync(records))).Message;

    public async Task<IEnumerable<string>> RejectedAsync(params (string?, string?)[] records)
    {
        await using var sink = create();
        var (given, sinkState) = (Batches.At(_next, records), _sinkState.ToDictionary());
        var partition = new TopicPartition("items", Partition);
        var placed = given.Records.Select(each => each with { TopicPartition = partition, Headers = each.Value is null ? [] : Headers });
        var batch = new SinkBatch([.. placed], given.Starts.Values.ToDictionary(_ => partition)) { Notes = sinkState };
        await sink.OpenAsync(default);
        await sink.WriteAsync(batch, default);
        (_sinkState, _next) = (sinkState, _next + records.Length);
        return batch.Rejected.Values;
    }
}
