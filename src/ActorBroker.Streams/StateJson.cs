using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.Streams;

/// <summary>JSON options for the state of aggregates and processors. That state is read back for the next event, so these options refuse
/// to write what would come back changed. Output topics may lose such details, and use <see cref="SerdeOptions"/>.</summary>
internal static class StateJson
{
    public static readonly JsonSerializerOptions Options = new(SerdeOptions.Json)
    {
        Converters = { new JsonLosses.UntypedConverter(SerdeOptions.Remedy) },
        TypeInfoResolver = SerdeOptions.Json.TypeInfoResolver!.WithAddedModifier(AddChecks),
    };

    private static void AddChecks(JsonTypeInfo type)
    {
        JsonLosses.OnLostComparer(type, SerdeOptions.Refuse);
        if (JsonLosses.HiddenFields(type) is { Length: > 0 } fields)
        {
            type.OnSerializing += value => CheckFields(value, type.Type, fields);
        }
    }

    private static void CheckFields(object value, Type type, FieldInfo[] fields)
    {
        var copy = JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, type, SerdeOptions.Json), type, SerdeOptions.Json);
        if (Array.Find(fields, field => JsonLosses.Differs(field, value, copy, SerdeOptions.Json)) is { } lost)
        {
            SerdeOptions.Refuse(JsonLosses.OfField(lost, type));
        }
    }
}
