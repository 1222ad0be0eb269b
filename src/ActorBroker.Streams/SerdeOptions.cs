using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.Streams;

/// <summary>How types are written that the client has no serializer for. State is written and read again with each event: what would not come back as it was is refused.</summary>
internal static class SerdeOptions
{
    private const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;
    private const string Instead = "or say with topology.Use how it is written";

    /// <summary>With fields: a tuple has nothing else. Names in any case: other producers write <c>userId</c>.</summary>
    public static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Default)
    {
        IncludeFields = true,
        PropertyNameCaseInsensitive = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { SetHiddenProperties, RefuseWhatIsLost } },
    };

    /// <summary><c>{ get; private set; }</c> and <c>{ get; }</c> are read back, too.</summary>
    private static void SetHiddenProperties(JsonTypeInfo type)
    {
        foreach (var property in type.Kind == JsonTypeInfoKind.Object ? type.Properties.Where(IsOnlyWritten) : [])
        {
            if (property.AttributeProvider is MemberInfo member && (member as FieldInfo ?? member.DeclaringType!.GetField($"<{member.Name}>k__BackingField", Hidden)) is { } field)
            {
                property.Set = field.SetValue;
            }
        }
    }

    private static void RefuseWhatIsLost(JsonTypeInfo type)
    {
        if (type.Type.IsGenericType && type.Type.GetGenericTypeDefinition() is var open && (open == typeof(Stack<>) || open == typeof(ConcurrentStack<>) || open == typeof(ImmutableStack<>)))
        {
            throw new NotSupportedException($"a {type.Type.Name} comes back from JSON in reverse: use a list, {Instead}");
        }

        if (type.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }

        if (type.Properties.Any(IsOnlyWritten) && Array.Find(type.Type.GetFields(Hidden), IsUndeclared) is { } field)
        {
            type.OnDeserialized = _ => throw new NotSupportedException(
                $"the field {field.Name} of {type.Type.Name} does not come back from JSON: mark it [JsonInclude], or [JsonIgnore] if it need not, {Instead}");
        }

        if (!type.Type.IsSealed && type.PolymorphismOptions is null)
        {
            type.OnSerializing += value => _ = value.GetType() == type.Type ? value : throw new NotSupportedException(
                $"a {value.GetType().Name} would come back from JSON as a {type.Type.Name}: mark that with [JsonDerivedType], {Instead}");
        }
    }

    private static bool IsOnlyWritten(JsonPropertyInfo property) => property is { Get: not null, Set: null, AssociatedParameter: null };

    /// <summary>Nobody has said whether it is state.</summary>
    private static bool IsUndeclared(FieldInfo field) => !field.IsDefined(typeof(CompilerGeneratedAttribute)) && !field.IsDefined(typeof(JsonAttribute));
}
