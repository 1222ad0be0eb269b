using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Running;

/// <summary>Applies <see cref="FieldRules"/> to plain JSON. Each method returns the reason why the rules cannot be applied, or null on
/// success.</summary>
internal sealed class JsonProjection(FieldRules rules)
{
    public string? ApplyToKey(ref byte[]? key)
    {
        if (key is not [(byte)'{', ..] || JsonText.ObjectOf(key, out _) is not { } fields) return null;
        if (rules.Masked.Count > 0) rules.RefuseMaskedKey(rules.Masked.FindIn(fields));
        if (!rules.Renames.Keys.Any(fields.ContainsKey)) return null;
        if (Refill(fields, [.. fields]) is { } clash) return clash;
        key = JsonText.BytesOf(fields);
        return null;
    }

    public string? ApplyToRow(JsonNode? node)
    {
        if (node is not JsonObject row) return null;
        var unchanged = RowChange.TakeUnchanged(row).Where(rules.IsPicked).Select(name => (JsonNode)rules.Renamed(name)).ToArray();

        // Mask before flattening as well as after it, or the fields of a masked object would appear under their own names.
        if (rules.Masked.Count > 0) rules.Masked.MaskIn(row);
        var clash = Refill(row, [.. (rules.Flattens ? Mask(Flat(row, "")) : row).Where(field => rules.IsPicked(field.Key))]);
        if (unchanged.Length > 0) row[RowChange.UnchangedField] = new JsonArray(unchanged);
        return clash;
    }

    private IEnumerable<KeyValuePair<string, JsonNode?>> Flat(JsonObject row, string prefix) => row.SelectMany(field =>
        field.Value is JsonObject inner && !rules.Masked.Contains(prefix + field.Key)
            ? Flat(inner, $"{prefix}{field.Key}_")
            : [new(prefix + field.Key, JsonNulls.Copy(field.Value, keepsMarks: true))]);

    private IEnumerable<KeyValuePair<string, JsonNode?>> Mask(IEnumerable<KeyValuePair<string, JsonNode?>> fields) =>
        fields.Select(field => rules.Masked.Contains(field.Key) && field.Value is not null ? new(field.Key, FieldRules.MaskText) : field);

    private string? Refill(JsonObject row, KeyValuePair<string, JsonNode?>[] fields)
    {
        row.Clear();
        foreach (var (name, content) in fields)
        {
            if (!row.TryAdd(rules.Renamed(name), content)) return $"two fields would have the name {rules.Renamed(name)}";
        }

        return null;
    }
}
