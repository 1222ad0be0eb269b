using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.Client;

/// <summary>How JSON is read and written when the application passes no options.</summary>
internal static class JsonDefaults
{
    /// <inheritdoc cref="Deserializers.JsonOptions"/>
    public static readonly JsonSerializerOptions Reading = Create(ignoresCase: true, SetHiddenProperties);

    private static readonly JsonSerializerOptions ReadingExactly = Create(ignoresCase: false, SetHiddenProperties, OmitFields);
    private static readonly JsonSerializerOptions Writing = Create(ignoresCase: false, OmitFields);

    public static JsonTypeInfo<T> ForWriting<T>() => Writing.GetTypeInfo<T>();

    public static JsonTypeInfo<T> ForReading<T>()
    {
        try
        {
            return Reading.GetTypeInfo<T>();
        }
        catch (InvalidOperationException)
        {
            // Two members differ only in case, such as "e" and "E" in some market data feeds.
            return ReadingExactly.GetTypeInfo<T>();
        }
    }

    private static JsonSerializerOptions Create(bool ignoresCase, params Action<JsonTypeInfo>[] modifiers)
    {
        var options = new JsonSerializerOptions
        {
            IncludeFields = true,
            PropertyNameCaseInsensitive = ignoresCase,
            NumberHandling = JsonNumberHandling.AllowReadingFromString,
            TypeInfoResolver = modifiers.Aggregate(
                (IJsonTypeInfoResolver)new DefaultJsonTypeInfoResolver(), (resolver, modifier) => resolver.WithAddedModifier(modifier)),
        };
        options.MakeReadOnly();
        return options;
    }

    /// <summary>Leaves out fields as System.Text.Json does, unless the type has nothing else: a tuple would be written as {}.</summary>
    private static void OmitFields(JsonTypeInfo type)
    {
        if (type.Kind == JsonTypeInfoKind.Object && !type.Properties.All(IsUnmarkedField))
        {
            foreach (var field in type.Properties.Where(IsUnmarkedField).ToArray())
            {
                type.Properties.Remove(field);
            }
        }
    }

    private static bool IsUnmarkedField(JsonPropertyInfo member) =>
        member.AttributeProvider is FieldInfo field && !field.IsDefined(typeof(JsonIncludeAttribute));

    /// <summary>Also deserializes <c>{ get; private set; }</c> and <c>{ get; }</c> properties.</summary>
    private static void SetHiddenProperties(JsonTypeInfo type)
    {
        foreach (var property in type.Kind == JsonTypeInfoKind.Object ? type.Properties : [])
        {
            if (property is { Get: not null, Set: null, AssociatedParameter: null, AttributeProvider: MemberInfo member }
                && (member as FieldInfo ?? BackingFieldOf(member)) is { } field && !IsPopulated(type, property))
            {
                property.Set = field.SetValue;
            }
        }
    }

    private static bool IsPopulated(JsonTypeInfo type, JsonPropertyInfo property) =>
        (property.ObjectCreationHandling ?? type.PreferredPropertyObjectCreationHandling) == JsonObjectCreationHandling.Populate;

    private static FieldInfo? BackingFieldOf(MemberInfo property) =>
        property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic);
}
