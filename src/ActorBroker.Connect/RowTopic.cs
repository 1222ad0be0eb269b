using System.Text.Json.Nodes;

namespace ActorBroker.Connect;

/// <summary>The settings <c>topic</c> and <c>key</c> of a source that fills one topic.</summary>
internal sealed class RowTopic(ConnectorSettings settings)
{
    private readonly string _topic = settings.Text("topic", "where the records go");
    private readonly IReadOnlyList<string> _key = settings.List("key");

    /// <inheritdoc cref="SourceConnector.KeyedTopic"/>
    public string? NameIfKeyed => _key.Count > 0 ? _topic : null;

    /// <param name="row">The fields of the value; null if it has none.</param>
    /// <returns>Why the record was rejected; null if it was added.</returns>
    public string? Add(SourceBatch batch, byte[] value, JsonObject? row)
    {
        if (_key.FirstOrDefault(name => row?[name] is null) is { } missing)
        {
            return $"it has no field {missing}, which the setting key names";
        }

        var key = _key.Count == 0
            ? null
            : JsonText.BytesOf(new JsonObject(_key.Select(name => KeyValuePair.Create(name, row![name]?.DeepClone()))));
        batch.Add(new(_topic, key, value));
        return null;
    }
}
