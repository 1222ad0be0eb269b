using System.Text;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Tests.Support;

internal static class DecodedTopic
{
    /// <summary>The committed values of a partition as JSON, with their type if the encoding has one. A missing topic has none.</summary>
    public static async Task<List<(string Json, DataType? Type)>> ReadAsync(BrokerClient client, string topic, int partition = 0)
    {
        if (await client.Admin.FindTopicAsync(topic) is null) return [];
        await using var consumer = client.CreateConsumer<byte[], byte[]>(new() { IsolationLevel = IsolationLevel.ReadCommitted });
        var ends = await consumer.EndOffsetsAsync([new TopicPartition(topic, partition)]);
        consumer.Assign(ends.Select(end => new TopicPartitionStart(end.Key, Start.Earliest) { End = end.Value }));
        List<(string, DataType?)> values = [];
        var codecs = new RecordCodecs(client);
        await foreach (var record in consumer)
        {
            values.Add(await codecs.DecodeAsync(record.Value, default) is { } typed
                ? (RowJson.ToJson(typed.Type, typed.Value), typed.Type)
                : (record.Value is null ? "null" : Encoding.UTF8.GetString(record.Value), null));
        }

        return values;
    }
}
