using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorBroker;

/// <summary>Finds what System.Text.Json writes without an error, and reads back changed. Each description ends with a remedy.</summary>
internal static class JsonLosses
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, (PropertyInfo Property, object Default)?> Comparers = new();

    public static bool IsFramework(Type type) => type.Namespace?.Split('.')[0] == nameof(System);

    public static string? OfStack(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() is var open
        && (open == typeof(Stack<>) || open == typeof(ConcurrentStack<>) || open == typeof(ImmutableStack<>))
        ? $"a {type.Name} is deserialized from JSON in reverse order: use a list"
        : null;

    public static void OnLostSubtype(JsonTypeInfo type, Action<string> report)
    {
        if (type is { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false, PolymorphismOptions: null })
        {
            type.OnSerializing += value =>
            {
                if (value.GetType() != type.Type)
                {
                    report($"a {value.GetType().Name} would be deserialized from JSON as a {type.Type.Name}: "
                        + "mark that type with [JsonDerivedType]");
                }
            };
        }
    }

    public static void OnLostComparer(JsonTypeInfo type, Action<string> report)
    {
        if (type.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary && !type.Type.IsArray)
        {
            type.OnSerializing += value => CheckCollection(value, type.Type, report);
        }
    }

    /// <summary>The fields that JSON does not obviously cover. A property may still restore them, which only a round trip shows.</summary>
    public static FieldInfo[] HiddenFields(JsonTypeInfo type)
    {
        if (type.Kind == JsonTypeInfoKind.None || type.Type.IsAbstract)
        {
            return [];
        }

        var covered = type.Properties.Select(property => $"<{(property.AttributeProvider as MemberInfo)?.Name}>k__BackingField").ToArray();
        List<FieldInfo> fields = [];
        for (var each = type.Type; each is not null && (!IsFramework(each) || each == typeof(StringBuilder)); each = each.BaseType)
        {
            fields.AddRange(each.GetFields(Declared).Where(field => !covered.Contains(field.Name) && !IsExempt(field)));
        }

        return [.. fields];
    }

    public static bool Differs(FieldInfo field, object value, object? copy, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(field.GetValue(value), options) != JsonSerializer.Serialize(field.GetValue(copy), options);

    public static string OfField(FieldInfo field, Type type) =>
        $"the member {NameOf(field)} of {type.Name} is lost in JSON: mark it [JsonInclude], or [JsonIgnore] if it is not state";

    private static void CheckCollection(object value, Type declared, Action<string> report)
    {
        var actual = value.GetType();
        if (Comparers.GetOrAdd(actual, FindComparer) is not var (property, standard))
        {
            return;
        }

        var isSorted = standard is IComparer;
        var comparer = property.GetValue(value);
        if (!Equals(comparer, standard) && (isSorted || !Equals(comparer, StringComparer.Ordinal)))
        {
            report($"the comparer of a {actual.Name} is lost in JSON: normalize its items and use the default comparer");
        }
        else if (isSorted && actual != declared)
        {
            report($"a {actual.Name} that is declared as {declared.Name} loses its order in JSON: declare it as what it is");
        }
    }

    private static (PropertyInfo Property, object Default)? FindComparer(Type collection)
    {
        if ((collection.GetProperty("Comparer") ?? collection.GetProperty("KeyComparer")) is not
            { PropertyType: { IsGenericType: true } comparer } property)
        {
            return null;
        }

        var standard = comparer.GetGenericTypeDefinition() == typeof(IComparer<>) ? typeof(Comparer<>) : typeof(EqualityComparer<>);
        return (property, standard.MakeGenericType(comparer.GenericTypeArguments).GetProperty("Default")!.GetValue(null)!);
    }

    private static bool IsExempt(FieldInfo field) =>
        field.IsDefined(typeof(JsonAttribute)) || field.FieldType.IsSubclassOf(typeof(Delegate))
        || field.DeclaringType!.GetProperty(NameOf(field), Declared | BindingFlags.Public)?.IsDefined(typeof(JsonAttribute)) == true;

    /// <summary>The compiler names the field of a property or captured parameter <c>&lt;Name&gt;…</c>.</summary>
    private static string NameOf(FieldInfo field) => field.Name.TrimStart('<').Split('>')[0];

    /// <summary>Refuses a value that is declared as object.</summary>
    public sealed class UntypedConverter(string remedy) : JsonConverter<object>
    {
        public override object Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonElement.ParseValue(ref reader);

        public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options) =>
            (value as JsonElement? ?? throw new NotSupportedException(
                $"a {value.GetType().Name} that is declared as object comes back from JSON as a JsonElement: declare its type, {remedy}"))
            .WriteTo(writer);
    }
}
