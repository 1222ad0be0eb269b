using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Holds;

/// <summary>What a hold needs of the client's <c>ConnectorDescription</c>, which the broker does not load.</summary>
internal sealed record StoredSink(
    string Name, string Kind, Dictionary<string, string> Settings, string Goal = "", string Revision = "", string Lineage = "")
{
    /// <summary>Null if the connector reads no topics, or is being deleted, which takes a worker and may never happen.</summary>
    [JsonIgnore]
    public SinkPatterns? Topics => Goal.Equals("Delete", StringComparison.OrdinalIgnoreCase) ? null : SinkPatterns.Of(Kind, Settings);

    /// <returns>Null for a record that workers skip too.</returns>
    public static StoredSink? Parse(string key, string json) =>
        HoldJson.Parse<StoredSink>(json) is { } sink && sink.Name == key ? sink : null;
}

/// <summary>What a hold needs of the client's <c>ConnectorStatus</c>.</summary>
internal sealed record StoredStatus(string Revision, string State, DateTimeOffset Time = default);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(StoredSink))]
[JsonSerializable(typeof(StoredStatus))]
internal sealed partial class HoldJson : JsonSerializerContext
{
    /// <returns>Null if it is not valid. A client with access can write any record to these topics.</returns>
    public static T? Parse<T>(string json)
        where T : class
    {
        try
        {
            return (T?)JsonSerializer.Deserialize(json, typeof(T), Default);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
