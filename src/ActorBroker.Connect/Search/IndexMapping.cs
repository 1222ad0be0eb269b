using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Search;

/// <summary>Compares one row with the mapping of its index, and finds the fields to add. Existing fields are never changed.</summary>
/// <param name="jsonType">The server's field type for arbitrary JSON, or null.</param>
/// <param name="masked">Fields whose values are replaced by text.</param>
internal sealed class IndexMapping(string index, JsonObject mapping, RowChange row, string? jsonType, IReadOnlySet<string> masked)
{
    /// <summary>Up to here a double holds every integer.</summary>
    private const long ExactMax = 1L << 53;

    /// <summary>Servers refuse deeper fields by default.</summary>
    private const int DepthMax = 20;
    private readonly bool _hasTemplates = mapping["dynamic_templates"] is JsonArray { Count: > 0 };

    /// <returns>The mapping to add, or null.</returns>
    /// <exception cref="ConnectorException">A field's mapping cannot hold what the topic has for it.</exception>
    public JsonObject? Additions()
    {
        JsonObject? added = null;
        foreach (var (name, value) in row.Fields)
        {
            Visit(mapping, ref added, name, new(name, value, row.Types.GetValueOrDefault(name), 0, IsDynamic: true));
        }

        return added;
    }

    public static bool IsFlat(JsonNode? field) => (string?)field?["type"] is "flat_object" or "flattened";

    private static JsonObject Field(string type) => new() { ["type"] = type };

    /// <summary>A field that accepts values that it cannot index, such as NaN and infinity. They are kept only in <c>_source</c>.</summary>
    private static JsonObject Lenient(string type) => new() { ["type"] = type, ["ignore_malformed"] = true };

    private static JsonObject WithKeyword(JsonObject field)
    {
        field["fields"] = new JsonObject { ["keyword"] = new JsonObject { ["type"] = "keyword", ["ignore_above"] = 256 } };
        return field;
    }

    private static bool IsIntegral(DataType type) => type.IsInteger() || type is { Precision: > 0 and <= 18, Scale: 0 };

    private void Visit(JsonNode? parent, ref JsonObject? added, string name, Member member)
    {
        if (member.Depth > DepthMax || member is { Value: null, Type: null }) return;
        if (member.Type?.Kind == DataKind.Array || member is { Type: null, Value: JsonArray })
        {
            var items = member.Value is JsonArray { Count: > 0 } array ? array : new JsonArray([null]);
            foreach (var item in items) Visit(parent, ref added, name, member with { Value = item, Type = member.Type?.Item });
            return;
        }

        // The server reads a dot in a name as nesting.
        var parts = parent?["properties"]?[name] is null ? name.Split('.', 2) : [name];
        var (present, field) = (parent?["properties"]?[parts[0]], added?["properties"]?[parts[0]]?.AsObject());
        member = member with { IsDynamic = parent?["dynamic"] is { } dynamic ? $"{dynamic}" == "true" : member.IsDynamic };
        if (parts[0].Length == 0 || (present is null && !member.IsDynamic) || $"{present?["enabled"]}" == "false") return;
        var isObject = parts.Length > 1 || member.Type?.Kind == DataKind.Row
            || (member.Value is JsonObject && (present is not null || !IsJsonColumn(member)));
        if (isObject && (string?)(present ?? field)?["type"] is null or "object" or "nested")
        {
            foreach (var (inner, value, type) in MembersOf(parts, member))
            {
                Visit(present, ref field, inner, member with { Value = value, Type = type, Depth = member.Depth + 1 });
            }

            if (field is not null && (string?)present?["type"] is { } kind) field["type"] = kind;
        }
        else if (present is not null)
        {
            Check(present, member);
        }
        else
        {
            field ??= FieldOf(member);
        }

        if (field is { Parent: null }) (added ??= new() { ["properties"] = new JsonObject() })["properties"]![parts[0]] = field;
    }

    private static IEnumerable<(string, JsonNode?, DataType?)> MembersOf(string[] name, Member member) =>
        name is [_, var rest] ? [(rest, member.Value, member.Type)]
        : member.Type?.Kind == DataKind.Row ? member.Type.Fields.Select(each => (each.Name, member.Value?[each.Name], (DataType?)each.Type))
        : member.Value!.AsObject().Select(each => (each.Key, each.Value, (DataType?)null));

    /// <summary>Whether the value comes from a JSON column, whose structure may differ in every row.</summary>
    private bool IsJsonColumn(Member member) => member.Type?.Kind == DataKind.Json
        || (row.IsDatabaseChange && !_hasTemplates && jsonType is not null && member is { Type: null, Depth: 0, Value: JsonObject });

    /// <returns>Null leaves the choice to the user's dynamic templates.</returns>
    private JsonObject? FieldOf(Member member) => member.Type?.Kind switch
    {
        _ when IsJsonColumn(member) => jsonType switch
        {
            null => new() { ["type"] = "object", ["enabled"] = false },
            "flattened" => new() { ["type"] = jsonType, ["ignore_above"] = 4096 },
            _ => Field(jsonType),
        },
        null or DataKind.String when _hasTemplates => null,
        null => member.Value!.GetValueKind() switch
        {
            JsonValueKind.String => WithKeyword(Field("text")),
            JsonValueKind.Number when member.Value.AsValue().TryGetValue<long>(out var number)
                && (number is > ExactMax or < -ExactMax || row.Key.ContainsKey(member.Column))
                => new() { ["type"] = "long", ["coerce"] = false },

            // A mapping cannot be widened later, so use double, which also holds fractions, with a keyword subfield, which indexes
            // text values.
            JsonValueKind.Number => WithKeyword(Lenient("double")),
            _ => Field("boolean"),
        },
        DataKind.String => WithKeyword(Field("text")),
        DataKind.Boolean => Field("boolean"),
        DataKind.Bytes => Field("binary"),
        _ when member.Type!.IsNumber() => IsIntegral(member.Type!) ? Field("long") : Lenient("double"),
        _ => member.Type!.HasDate() ? Lenient("date") : Field("keyword"),
    };

    private void Check(JsonNode field, Member member)
    {
        if (member.Value is not { } value) return;
        var mapped = (string?)field["type"] ?? "object";
        var type = member.Type?.Kind == DataKind.Json ? null : member.Type;
        var isMasked = masked.Contains(member.Column);
        var fits = mapped switch
        {
            "long" or "integer" or "short" or "byte" or "unsigned_long" => !isMasked && IsNumber() && !IsCut(),
            "double" or "float" or "half_float" or "scaled_float" => (!isMasked && IsNumber()) || field["fields"]?["keyword"] is not null,
            "boolean" => !isMasked && (type is null || JsonText.TextOf(value) is "true" or "false"),
            "date" or "date_nanos" => !isMasked && (type is null || type.HasDate() || type.IsNumber() || type.Kind == DataKind.String),
            "object" or "nested" => !isMasked && type is null,
            "text" or "keyword" => type?.Kind != DataKind.Row,
            _ => !isMasked || IsFlat(field) || mapped is "wildcard" or "match_only_text" or "search_as_you_type" or "binary",
        };
        if (fits) return;
        throw new ConnectorException($"field {member.Column} of index {index} is mapped as {mapped}, which cannot hold the "
            + $"{type ?? TypeWidening.Infer(value)} in {row.Record.TopicPartition}@{row.Record.Offset}. A mapping cannot be changed: "
            + "fill a new index (set routes.TOPIC, and reset the offsets), or rename the field for all topics");

        bool IsNumber() => type is null || type.IsNumber() || double.TryParse(JsonText.TextOf(value), CultureInfo.InvariantCulture, out _);

        // Unless coerce is set explicitly, treat a fraction as an error: the server would silently drop it.
        bool IsCut() => field["coerce"] is null && TypeWidening.Infer(value)?.Kind != DataKind.Int64
            && double.TryParse(JsonText.TextOf(value), CultureInfo.InvariantCulture, out var number) && double.IsFinite(number)
            && !double.IsInteger(number);
    }

    /// <param name="Column">The row's field that the value is in.</param>
    /// <param name="IsDynamic">Whether the mapping allows new fields here.</param>
    private readonly record struct Member(string Column, JsonNode? Value, DataType? Type, int Depth, bool IsDynamic);
}
