using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;

namespace ActorBroker.Connect.Tests.Hosting;

/// <summary>Uses Confluent's unmodified client and serializers. Writers and readers share no cache.</summary>
[Collection(nameof(SecuredNode))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class HostedRegistryTests(SecuredNode node)
{
    private const string OrderSchema = """
        { "namespace": "shop", "name": "Order", "type": "record", "doc": "What is bought.", "fields": [
          { "name": "item", "type": { "type": "string" } },
          { "name": "at", "type": ["null", { "type": "long", "logicalType": "timestamp-millis" }], "default": null },
          { "name": "state", "type": ["null", { "type": "enum", "name": "State", "symbols": ["NEW"] }], "default": null } ] }
        """;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Avro_round_trips(bool registersItself)
    {
        using CachedSchemaRegistryClient writing = ClientOf("shop"), reading = ClientOf("shop");
        var context = new SerializationContext(MessageComponentType.Value, $"shop-avro-{registersItself}");
        if (!registersItself) await writing.RegisterSchemaAsync($"{context.Topic}-value", new Schema(OrderSchema, SchemaType.Avro));
        var order = new GenericRecord((Avro.RecordSchema)Avro.Schema.Parse(OrderSchema));
        order.Add("item", "tea");
        order.Add("at", null);
        order.Add("state", null);

        var bytes = await new AvroSerializer<GenericRecord>(writing, new AvroSerializerConfig { AutoRegisterSchemas = registersItself })
            .SerializeAsync(order, context);

        Assert.Equal("tea", (await new AvroDeserializer<GenericRecord>(reading).DeserializeAsync(bytes, false, context))["item"]);
    }

    [Fact]
    public async Task Json_round_trips_and_an_incompatible_type_is_rejected()
    {
        using CachedSchemaRegistryClient writing = ClientOf("shop"), reading = ClientOf("shop");
        var context = new SerializationContext(MessageComponentType.Value, "shop-json");

        var bytes = await new JsonSerializer<Order>(writing).SerializeAsync(new("tea", [new(2)]), context);
        await new JsonSerializer<NotedOrder>(writing).SerializeAsync(new("tea", [], "soon"), context);

        Assert.Equal(2, (await new JsonDeserializer<Order>(reading).DeserializeAsync(bytes, false, context)).Lines[0].Count);
        Assert.Equal(409, await ErrorOfAsync(new JsonSerializer<Line>(writing).SerializeAsync(new(1), context)));
        Assert.Equal([1, 2], await reading.GetSubjectVersionsAsync("shop-json-value"));
        Assert.Equal(SchemaType.Json, (await reading.GetLatestSchemaAsync("shop-json-value")).SchemaType);
    }

    [Fact]
    public async Task Subject_is_authorized_by_the_ACLs_of_its_topic()
    {
        const string Subject = "wages/100%2F ü-value";
        using CachedSchemaRegistryClient wide = ClientOf("wide"), shop = ClientOf("shop");
        var schema = new Schema("\"double\"", SchemaType.Avro);
        var id = await wide.RegisterSchemaAsync(Subject, schema);
        await wide.UpdateCompatibilityAsync(Compatibility.FullTransitive, Subject);
        Assert.Equal(Compatibility.FullTransitive, await wide.GetCompatibilityAsync(Subject));
        Assert.False(await wide.IsCompatibleAsync(Subject, new Schema("\"int\"", SchemaType.Avro)));
        Assert.Contains(Subject, await wide.GetAllSubjectsAsync());

        Assert.DoesNotContain(Subject, await shop.GetAllSubjectsAsync());
        Assert.Equal(40301, await ErrorOfAsync(shop.GetSchemaAsync(id)));
        Assert.Equal(40301, await ErrorOfAsync(shop.GetLatestSchemaAsync(Subject)));
        Assert.Equal(40301, await ErrorOfAsync(shop.RegisterSchemaAsync(Subject, schema)));
        Assert.Equal(40301, await ErrorOfAsync(shop.UpdateCompatibilityAsync(Compatibility.None, "shop-json-value")));
        Assert.Equal(40301, await ErrorOfAsync(wide.UpdateCompatibilityAsync(Compatibility.None)));
        Assert.Equal(403, (await node.RequestAsync("shop", "DELETE /subjects/shop-json-value")).Status);
        await node.AuditedAsync("wide", "add a version of wages");
        await node.AuditedAsync("shop", "Delete Topic shop-json");
    }

    [Theory]
    [InlineData("GET /schemas/types/", 200, """["JSON","PROTOBUF","AVRO"]""")]
    [InlineData("GET /mode", 200, """{"mode":"READWRITE"}""")]
    [InlineData("GET /mode/a%2Fb", 200, """{"mode":"READWRITE"}""")]
    [InlineData("GET /schemas/ids/x/schema", 404, """{"error_code":40403,"message":"Schema x not found."}""")]
    [InlineData("GET /schemas/nowhere", 404, """{"error_code":404,"message":"This registry has no GET /schemas/nowhere."}""")]
    [InlineData("PUT /subjects/a%20b", 404, """{"error_code":404,"message":"This registry has no PUT /subjects/a b."}""")]
    [InlineData("GET /associations/x", 404, """{"error_code":404,"message":"This registry has no GET /associations/x."}""")]
    [InlineData("POST /subjects//versions", 422, """{"error_code":42208,""")]
    public async Task Routes_authenticate_first_and_keep_their_responses(string line, int status, string start)
    {
        var response = await node.RequestAsync("wide", line);

        Assert.Equal(status, response.Status);
        Assert.StartsWith(start, response.Body, StringComparison.Ordinal);
        Assert.Equal(401, (await node.RequestAsync(null, line)).Status);
    }

    private static async Task<int> ErrorOfAsync(Task attempt) =>
        (await Assert.ThrowsAsync<SchemaRegistryException>(() => attempt)).ErrorCode;

    private CachedSchemaRegistryClient ClientOf(string user) =>
        new(new SchemaRegistryConfig { Url = node.Url, BasicAuthUserInfo = $"{user}:{node.Password}" });

    public sealed record Line(int Count);

    public sealed record Order(string Item, Line[] Lines);

    public sealed record NotedOrder(string Item, Line[] Lines, string? Note);
}
