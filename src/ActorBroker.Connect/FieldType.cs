using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Connect;

/// <summary>What a column must be able to hold.</summary>
internal enum FieldType
{
    /// <summary>There were only nulls.</summary>
    Unknown,
    Boolean,
    Integer,
    Number,
    Json,
    Text,
}

internal static class FieldTypes
{
    public static FieldType Of(JsonNode? value) => value?.GetValueKind() switch
    {
        null => FieldType.Unknown,
        JsonValueKind.True or JsonValueKind.False => FieldType.Boolean,
        JsonValueKind.Number => value.AsValue().TryGetValue<long>(out _) ? FieldType.Integer : FieldType.Number,
        JsonValueKind.String => FieldType.Text,
        _ => FieldType.Json,
    };

    /// <summary>The narrowest one that holds both.</summary>
    public static FieldType Wider(FieldType one, FieldType other) => (one < other ? (one, other) : (other, one)) switch
    {
        _ when one == other => one,
        (FieldType.Unknown, var known) => known,
        (FieldType.Integer, FieldType.Number) => FieldType.Number,
        _ => FieldType.Text,
    };

    /// <summary>The columns that hold all these fields, in the order in which they come first.</summary>
    public static OrderedDictionary<string, FieldType> Of(IEnumerable<KeyValuePair<string, JsonNode?>> fields)
    {
        OrderedDictionary<string, FieldType> types = [];
        foreach (var (name, value) in fields) types[name] = Wider(types.GetValueOrDefault(name), Of(value));
        return types;
    }

    /// <returns>Null: digits would be lost.</returns>
    public static double? ExactDouble(JsonNode number)
    {
        var text = number.ToJsonString();
        var value = double.Parse(text, CultureInfo.InvariantCulture);
        return Digits(text) == Digits(value.ToString(CultureInfo.InvariantCulture)) ? value : null;

        static string Digits(string text) => text.Split('e', 'E')[0].Replace(".", "", StringComparison.Ordinal).Trim('-', '0');
    }
}
