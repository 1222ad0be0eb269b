using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>JSON options for types without a client serializer. State is serialized and deserialized for every event, so types that would
/// not round-trip are rejected.</summary>
internal static class SerdeOptions
{
    private const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;
    public const string Remedy = "or register a serde with topology.Use";

    /// <summary>The client library's options, so that all libraries read the same JSON.</summary>
    public static readonly JsonSerializerOptions Json = new(Deserializers.JsonOptions)
    {
        TypeInfoResolver = Deserializers.JsonOptions.TypeInfoResolver!.WithAddedModifier(RejectLossyTypes),
    };

    public static void Refuse(string loss) => throw new NotSupportedException($"{loss}, {Remedy}");

    private static void RejectLossyTypes(JsonTypeInfo type)
    {
        if (JsonLosses.OfStack(type.Type) is { } loss)
        {
            Refuse(loss);
        }

        if (type.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }

        if (type.Properties.Any(IsSerializeOnly) && Array.Find(type.Type.GetFields(Hidden), IsUndeclared) is { } field)
        {
            type.OnDeserialized = _ => throw new NotSupportedException(
                $"the field {field.Name} of {type.Type.Name} is lost in JSON: mark it [JsonInclude], or [JsonIgnore] if it is not state, "
                    + $"{Remedy}");
        }

        JsonLosses.OnLostSubtype(type, Refuse);
    }

    private static bool IsSerializeOnly(JsonPropertyInfo property) => property is { Get: not null, Set: null, AssociatedParameter: null };

    /// <summary>Whether the field has no JSON attribute that says if it is part of the state.</summary>
    private static bool IsUndeclared(FieldInfo field) =>
        !field.IsDefined(typeof(CompilerGeneratedAttribute)) && !field.IsDefined(typeof(JsonAttribute));
}
