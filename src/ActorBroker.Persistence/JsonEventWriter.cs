using System.Collections;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Client;

namespace ActorBroker.Persistence;

/// <summary>Writes an event only if its data can be read back. It judges values and not types, because a type whose unsupported member is
/// never set works.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class JsonEventWriter
{
    private const string Remedy = "or give the member a [JsonConverter]";

    private static readonly JsonSerializerOptions Plain = Deserializers.JsonOptions;

    /// <summary>Visits all but the values that have a converter, which may restore what JSON alone would lose.</summary>
    private readonly JsonSerializerOptions _checking;

    /// <summary>Reads each object back by itself, which is slow, to find the member that makes an event's copy differ.</summary>
    private readonly JsonSerializerOptions _comparing;

    public JsonEventWriter()
    {
        _checking = new(Plain)
        {
            Converters = { new JsonLosses.UntypedConverter(Remedy), new TrustedTypes() },
            TypeInfoResolver = Plain.TypeInfoResolver!.WithAddedModifier(AddChecks),
        };
        _comparing = new(_checking) { TypeInfoResolver = _checking.TypeInfoResolver.WithAddedModifier(AddComparison) };
    }

    /// <exception cref="SerializationException">The event would not be recovered.</exception>
    public byte[] Write(object value)
    {
        try
        {
            var bytes = JsonSerializer.SerializeToUtf8Bytes(value, value.GetType(), Plain);
            _ = JsonSerializer.SerializeToUtf8Bytes(value, value.GetType(), _checking);
            var copy = ReadBack(bytes, value.GetType());
            if (!JsonSerializer.SerializeToUtf8Bytes(copy, value.GetType(), Plain).AsSpan().SequenceEqual(bytes))
            {
                _ = JsonSerializer.SerializeToUtf8Bytes(value, value.GetType(), _comparing);
            }

            if (InvalidText.In(value, bytes) is { } invalid) throw new NotSupportedException($"{invalid}.");
            return bytes;
        }
        catch (NotSupportedException loss)
        {
            throw new SerializationException($"This {value.GetType().Name} could not be recovered: {loss.Message}", loss);
        }
    }

    private static void Refuse(string loss) => throw new NotSupportedException($"{loss}, {Remedy}.");

    /// <summary>Constructors, setters and converters may refuse any value, so each event is tried.</summary>
    private static object? ReadBack(byte[] bytes, Type type)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, type, Plain);
        }
        catch (Exception failure)
        {
            throw new NotSupportedException(
                $"{failure.Message} Declare members with concrete types, and mark a constructor that accepts their values with "
                + $"System.Text.Json's [JsonConstructor], {Remedy}.", failure);
        }
    }

    /// <summary>What is wrong with every value of the type, or null.</summary>
    private static string? LossOf(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object)
        {
            return null;
        }

        // Such as a BigInteger, whose JSON only says whether it is even or zero.
        if (type.Type == typeof(StringBuilder) || (type is { Type.IsValueType: true, Properties.Count: > 0 }
            && JsonLosses.IsFramework(type.Type) && type.Properties.All(property => property is { Set: null, AssociatedParameter: null })))
        {
            return $"the value of a {type.Type.Name} is lost in JSON: use another type";
        }

        var members = type.Properties.Select(property => (property.AttributeProvider as MemberInfo)?.Name);
        var parameters = (type.ConstructorAttributeProvider as ConstructorInfo)?.GetParameters() ?? [];
        return Array.Find(parameters, parameter => !members.Contains(parameter.Name, StringComparer.OrdinalIgnoreCase)) is { } unbound
            ? $"the constructor parameter {unbound.Name} of {type.Type.Name} gets no value from JSON: name it like its property"
            : null;
    }

    /// <summary>Also true if the values are not equal, and JSON cannot show them.</summary>
    private static bool IsLost(FieldInfo field, object value, object? copy)
    {
        try
        {
            return !Equals(field.GetValue(value), field.GetValue(copy)) && JsonLosses.Differs(field, value, copy, Plain);
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException or JsonException)
        {
            return true;
        }
    }

    /// <summary>Only the plain values that are read back count. A computed member and the order of a set may differ.</summary>
    private static void AddComparison(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object) return;

        type.OnSerialized += value =>
        {
            var copy = ReadBack(JsonSerializer.SerializeToUtf8Bytes(value, type.Type, Plain), type.Type)!;
            foreach (var member in type.Properties.Where(
                each => each is { Get: not null, CustomConverter: null } and not { Set: null, AssociatedParameter: null }))
            {
                if (Plain.GetTypeInfo(member.PropertyType).Kind == JsonTypeInfoKind.None && JsonOf(member, value) != JsonOf(member, copy))
                {
                    Refuse($"{(member.AttributeProvider as MemberInfo)?.Name} of {type.Type.Name} changes when it is read back: let its "
                        + "constructor or setter keep the value that it gets");
                }
            }
        };

        static string JsonOf(JsonPropertyInfo member, object owner) => JsonSerializer.Serialize(member.Get!(owner), Plain);
    }

    private static bool IsLazy(FieldInfo field) =>
        field.FieldType.IsGenericType && field.FieldType.GetGenericTypeDefinition() == typeof(Lazy<>);

    private static void AddChecks(JsonTypeInfo type)
    {
        foreach (var property in type.Properties.Where(property => property.CustomConverter is not null))
        {
            property.ShouldSerialize = (_, _) => false;
        }

        JsonLosses.OnLostSubtype(type, Refuse);
        JsonLosses.OnLostComparer(type, Refuse);
        if (LossOf(type) is { } loss)
        {
            type.OnSerializing += _ => Refuse(loss);
        }

        if (JsonLosses.OfStack(type.Type) is { } reversed)
        {
            type.OnSerializing += value =>
            {
                if (((IEnumerable)value).Cast<object>().Skip(1).Any())
                {
                    Refuse(reversed);
                }
            };
        }

        // This runs after the checks of the members, whose messages are more precise.
        if (Array.FindAll(JsonLosses.HiddenFields(type), field => !IsLazy(field)) is { Length: > 0 } fields)
        {
            type.OnSerialized += value => CheckFields(value, type.Type, fields);
        }
    }

    private static void CheckFields(object value, Type type, FieldInfo[] fields)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(value, type, Plain);
        var copy = ReadBack(bytes, type);

        // This also fills the caches behind the copy's properties.
        _ = JsonSerializer.SerializeToUtf8Bytes(copy, type, Plain);
        if (Array.Find(fields, field => IsLost(field, value, copy)) is { } lost)
        {
            Refuse(JsonLosses.OfField(lost, type));
        }
    }

    private sealed class TrustedTypes : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsDefined(typeof(JsonConverterAttribute), inherit: false);

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            (JsonConverter)Activator.CreateInstance(typeof(Omitted<>).MakeGenericType(typeToConvert))!;
    }

    private sealed class Omitted<T> : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("The checks only write.");

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteNullValue();

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WritePropertyName("");
    }
}
