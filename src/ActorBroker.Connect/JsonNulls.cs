using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect;

/// <summary>Tells a JSON column that holds JSON's null, such as <c>'null'::jsonb</c>, from one that is SQL's NULL. A row in JSON writes
/// both as <c>null</c>, so JSON Pointers (RFC 6901) accompany it and locate the former.</summary>
/// <remarks>In a parsed row, such a null is a mark: a node of the kind <see cref="JsonValueKind.Null"/>, whereas SQL's NULL is no node. A
/// mark moves with its field, and is written as <c>null</c>.</remarks>
internal static class JsonNulls
{
    /// <summary>A record without a schema has one such header for each pointer into its value.</summary>
    public const string Header = "actorbroker.json-null";

    /// <summary>How a text column holds JSON's null.</summary>
    public const string Text = "null";

    private static readonly JsonDocument Null = JsonDocument.Parse(Text);

    public static bool IsMark(JsonNode? node) => node?.GetValueKind() == JsonValueKind.Null;

    public static string PointerTo(string name) =>
        $"/{name.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal)}";

    /// <summary>The name that a step of a pointer stands for.</summary>
    public static string NameOf(string step) =>
        step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);

    /// <summary>The pointers into one field or item, relative to it. The empty pointer is the field itself.</summary>
    public static string[] Below(string[] pointers, string name)
    {
        return pointers is [] ? [] : Strip(pointers, PointerTo(name));

        static string[] Strip(string[] all, string head) =>
            [.. all.Where(each => $"{each}/".StartsWith($"{head}/", StringComparison.Ordinal)).Select(each => each[head.Length..])];
    }

    public static string[] Below(string[] pointers, int index) =>
        pointers is [] ? [] : Below(pointers, index.ToString(CultureInfo.InvariantCulture));

    public static string[] Read(IReadOnlyList<RecordHeader>? headers)
    {
        List<string>? pointers = null;
        for (var i = 0; i < headers?.Count; i++)
        {
            if (headers[i] is { Key: Header, Value: [(byte)'/', ..] pointer }) (pointers ??= []).Add(Encoding.UTF8.GetString(pointer));
        }

        return pointers?.ToArray() ?? [];
    }

    /// <summary>Returns the headers, with any JSON-null headers replaced by one header for each of the given pointers.</summary>
    public static RecordHeader[] Replace(IEnumerable<RecordHeader> headers, IEnumerable<string> pointers) =>
        [.. headers.Where(each => each.Key != Header), .. pointers.Select(each => new RecordHeader(Header, Encoding.UTF8.GetBytes(each)))];

    /// <summary>Returns pointers to the JSON nulls in a value decoded with a schema, where a JSON null is the string
    /// <c>"null"</c>.</summary>
    public static string[] In(DataType type, object? value)
    {
        if (type.Kind == DataKind.Json) return value is string json && json.AsSpan().Trim() is Text ? [""] : [];
        if (value is not object?[] parts) return [];
        List<string>? pointers = null;
        for (var i = 0; i < parts.Length; i++)
        {
            foreach (var rest in In(type.Item ?? type.Fields[i].Type, parts[i]))
            {
                (pointers ??= []).Add((type.Item is null ? PointerTo(type.Fields[i].Name) : $"/{i}") + rest);
            }
        }

        return pointers?.ToArray() ?? [];
    }

    /// <summary>The inverse of <see cref="In"/>, for a typed value that was read from JSON.</summary>
    public static object? Restore(DataType type, object? value, string[] pointers)
    {
        if (pointers is []) return value;
        if (value is not object?[] parts) return value ?? (type.Kind == DataKind.Json && pointers.Contains("") ? Text : null);
        for (var i = 0; i < parts.Length; i++)
        {
            parts[i] = type.Item is { } item
                ? Restore(item, parts[i], Below(pointers, i))
                : Restore(type.Fields[i].Type, parts[i], Below(pointers, type.Fields[i].Name));
        }

        return parts;
    }

    /// <summary>Replaces the null at each pointer with a mark. Ignores a pointer that does not lead to a null.</summary>
    public static void Mark(JsonNode root, string[] pointers)
    {
        foreach (var pointer in pointers) Follow(root, pointer, marksNull: true);
    }

    /// <returns>The node at a pointer, or null.</returns>
    public static JsonNode? Follow(JsonNode? node, string pointer, bool marksNull = false)
    {
        var steps = pointer.Split('/');
        for (var i = 1; i < steps.Length && node is not null; i++) node = Step(node, steps[i], marksNull && i == steps.Length - 1);
        return node;
    }

    /// <summary>The pointers to the marks in a node.</summary>
    public static IEnumerable<string> MarksIn(JsonNode? node) => node switch
    {
        JsonObject fields => fields.SelectMany(field => MarksIn(field.Value), (field, rest) => PointerTo(field.Key) + rest),
        JsonArray items => items.Index().SelectMany(each => MarksIn(each.Item), (each, rest) => $"/{each.Index}{rest}"),
        _ => IsMark(node) ? [""] : [],
    };

    /// <summary>Use it instead of <see cref="JsonNode.DeepClone"/> wherever marks matter.</summary>
    public static JsonNode? Copy(JsonNode? node, bool keepsMarks) => node switch
    {
        JsonObject fields => new JsonObject(fields.Select(field => KeyValuePair.Create(field.Key, Copy(field.Value, keepsMarks)))),
        JsonArray items => new JsonArray([.. items.Select(item => Copy(item, keepsMarks))]),
        _ when IsMark(node) => keepsMarks ? NewMark() : null,
        _ => node?.DeepClone(),
    };

    private static JsonValue NewMark() => JsonValue.Create(Null)!;

    private static JsonNode? Step(JsonNode parent, string step, bool marksNull)
    {
        var name = NameOf(step);
        return parent switch
        {
            JsonObject fields when fields.ContainsKey(name) => marksNull ? fields[name] ??= NewMark() : fields[name],
            JsonArray items when int.TryParse(step, NumberStyles.None, CultureInfo.InvariantCulture, out var at) && at < items.Count =>
                marksNull ? items[at] ??= NewMark() : items[at],
            _ => null,
        };
    }
}
