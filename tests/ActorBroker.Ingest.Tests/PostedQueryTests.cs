namespace ActorBroker.Ingest.Tests;

/// <summary>The fields of a record in the query of <c>POST /topics/NAME</c>.</summary>
public sealed class PostedQueryTests
{
    [Fact]
    public async Task A_key_and_a_header_keep_their_bytes_or_are_refused()
    {
        await using var node = await IngestNode.StartAsync();
        await node.CreateAsync("t");

        (await PostAsync("key=%ff+%25ff&header=%C3%A4%3A%fe:")).Is(200);
        (await PostAsync("key=a&key=b")).Is(400, "one key");
        (await PostAsync("header=%ff:a")).Is(400, "UTF-8");

        var record = Assert.Single(await node.Broker.ReadAsync("t"));
        Assert.Equal([0xff, .. " %ff"u8], record.Key!.Value.ToArray());
        var header = Assert.Single(record.Headers);
        Assert.Equal(("ä", "FE3A"), (header.Name, Convert.ToHexString(header.Value!.Value.Span)));

        Task<Response> PostAsync(string query) =>
            node.SendAsync(new(HttpMethod.Post, $"http://{node.Ports.Http!.Address}/topics/t?{query}"));
    }
}
