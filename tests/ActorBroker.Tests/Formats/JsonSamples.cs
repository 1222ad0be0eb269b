using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.Tests.Formats;

/// <summary>Fills every property of a stored JSON type from its contract, so that a new one changes the bytes even if its default is
/// omitted. Collections get one item, which keeps hash order out of the bytes.</summary>
internal sealed class JsonSamples(JsonSerializerOptions options)
{
    public static readonly Guid Id = new("01020304-0506-0708-090a-0b0c0d0e0f10");

    private readonly HashSet<Type> _enums = [];
    private readonly HashSet<Type> _ancestors = [];

    /// <summary>The enums that the samples so far contain.</summary>
    public IEnumerable<Type> Enums => _enums.OrderBy(type => type.Name, StringComparer.Ordinal);

    public static IEnumerable<Type> KindsOf<T>() => typeof(T).Assembly.GetTypes()
        .Where(type => !type.IsAbstract && type.IsAssignableTo(typeof(T)) && HeldFormat.Includes(type))
        .OrderBy(type => type.Name, StringComparer.Ordinal);

    public T Of<T>() => (T)Of(typeof(T));

    public object Of(Type type) => NodeOf(type).Deserialize(type, options)!;

    private JsonNode? NodeOf(Type declared)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (!_ancestors.Add(type)) return null;

        var contract = options.GetTypeInfo(type);
        var node = contract.Kind switch
        {
            JsonTypeInfoKind.Object => new JsonObject(contract.Properties
                .Where(each => each.Set is not null || each.AssociatedParameter is not null)
                .Where(each => HeldFormat.Includes(type, each.Name))
                .Select(each => KeyValuePair.Create(each.Name, NodeOf(each.PropertyType)))),
            JsonTypeInfoKind.Enumerable => new JsonArray(NodeOf(contract.ElementType!)),
            JsonTypeInfoKind.Dictionary => new JsonObject { [$"{ScalarOf(contract.KeyType!)}"] = NodeOf(contract.ElementType!) },
            _ => ScalarOf(type),
        };
        _ancestors.Remove(type);
        return node;
    }

    /// <summary>Numbers differ by width, so that a wider type changes the bytes too.</summary>
    private JsonNode ScalarOf(Type type)
    {
        if (type.IsEnum)
        {
            _enums.Add(type);
            var last = Enum.GetNames(type).Last(member => HeldFormat.Includes(type, member));
            return JsonNode.Parse($"{Enum.Parse(type, last):D}")!;
        }

        return JsonSerializer.SerializeToNode<object>(Type.GetTypeCode(type) switch
        {
            TypeCode.Boolean => true,
            TypeCode.String or TypeCode.Char => "a",
            TypeCode.Byte or TypeCode.SByte => 8,
            TypeCode.Int16 or TypeCode.UInt16 => 16,
            TypeCode.Int32 or TypeCode.UInt32 => 32,
            TypeCode.Int64 or TypeCode.UInt64 => 64,
            TypeCode.Double => 1.5,
            _ when type == typeof(Guid) => Id,
            _ when type == typeof(byte[]) => "AQID",
            _ when type == typeof(TimeSpan) => "00:00:01",
            _ when type == typeof(DateTime) || type == typeof(DateTimeOffset) => "2026-01-02T03:04:05Z",
            _ => throw new NotSupportedException($"Add a sample of {type}."),
        })!;
    }
}
