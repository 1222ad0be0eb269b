using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Cluster;

/// <summary>Rejects a number like <c>1e999</c>. By default it is read as infinity, which cannot be written again.</summary>
internal sealed class FiniteDoubleConverter : JsonConverter<double>
{
    public override double Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var value = reader.GetDouble();

        // Without a message, the serializer supplies one that names the property.
        return double.IsFinite(value) ? value : throw new JsonException();
    }

    public override void Write(Utf8JsonWriter writer, double value, JsonSerializerOptions options) => writer.WriteNumberValue(value);
}
