using System.Collections.Concurrent;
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

    public static readonly JsonSerializerOptions Writing = Create(ignoresCase: false, RefuseDroppedMembers);

    private static readonly JsonSerializerOptions ReadingExactly = Create(ignoresCase: false, SetHiddenProperties);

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

    /// <summary>System.Text.Json writes the members of the declared type, and silently drops those that a subclass adds.</summary>
    private static void RefuseDroppedMembers(JsonTypeInfo type)
    {
        if (type is not { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false, PolymorphismOptions: null }) return;

        var dropped = new ConcurrentDictionary<Type, string?>();
        type.OnSerializing += value =>
        {
            if (value.GetType() != type.Type && dropped.GetOrAdd(value.GetType(), FindAddedMember, type.Type) is { } member)
            {
                throw new NotSupportedException(
                    $"{member} of {value.GetType().Name} would be dropped, because the value is declared as {type.Type.Name}. Mark that "
                    + "type with [JsonDerivedType], or the member with [JsonIgnore].");
            }
        };
    }

    private static string? FindAddedMember(Type actual, Type declared)
    {
        Type[] known = declared.IsInterface ? [declared, .. declared.GetInterfaces()] : [declared];
        return PublicMembersOf(actual)
            .Where(member => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition != JsonIgnoreCondition.Always)
            .Select(member => member.Name).Except(known.SelectMany(PublicMembersOf).Select(member => member.Name)).FirstOrDefault();
    }

    private static IEnumerable<MemberInfo> PublicMembersOf(Type type) => type.GetMembers(BindingFlags.Instance | BindingFlags.Public)
        .Where(member => member is FieldInfo || (member is PropertyInfo { GetMethod.IsPublic: true } property
            && property.GetIndexParameters().Length == 0));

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
