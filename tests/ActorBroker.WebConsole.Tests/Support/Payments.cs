using System.Text.Json.Nodes;

namespace ActorBroker.WebConsole.Tests.Support;

/// <summary>A topic with eight-byte keys and Avro values, encoded here by Avro's specification.</summary>
internal static class Payments
{
    public const string Schema = """
        {"type": "record", "name": "Payment", "fields": [
          {"name": "method", "type": {"type": "enum", "name": "Method", "symbols": ["CARD", "CASH"]}},
          {"name": "amount", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}},
          {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}}]}
        """;

    /// <summary>Writes 123.45 by card with key 1001, and 2.56 in cash with key 1002, both to partition 3.</summary>
    /// <returns>The schema ID.</returns>
    public static async Task<int> FillAsync(TestCluster cluster, string topic)
    {
        await cluster.CreateAsync(topic, partitions: 4);
        using var registered = await cluster.Api.Http.PostAsJsonAsync($"/subjects/{topic}-value/versions", new { schema = Schema });
        var id = (int)(await registered.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!["id"]!;
        await cluster.SendAsync(Record(1001, "00043039d00f"), Record(1002, "02040100d00f"));
        return id;

        Client.ProducerRecord<byte[], byte[]> Record(long key, string hex) =>
            new(topic, Convert.FromHexString($"{key:x16}"), Convert.FromHexString($"00{id:x8}{hex}")) { Partition = 3 };
    }
}
