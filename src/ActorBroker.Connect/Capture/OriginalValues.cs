using System.Text;
using System.Text.Json;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>A row of a database, for a comparison.</summary>
/// <param name="Values">As a snapshot reads them.</param>
/// <param name="Originals">The same without any conversion by the connector: plain text, or JSON for a nested value.</param>
internal readonly record struct DatabaseRow(string?[] Values, string?[] Originals)
{
    /// <summary>The row has changed during the comparison, so only its key counts.</summary>
    public bool IsChanging { get; init; }
}

/// <summary>Gives the originals of a row the names that they have in its topic, and leaves out those that a field rule changes.</summary>
internal sealed class OriginalValues(ChangeCapture capture, SourceTable table)
{
    private readonly FieldRules _rules = new(capture.Context.Settings);

    /// <summary>The types of flattened attributes, which JSON without a schema does not declare.</summary>
    public Dictionary<string, DataType> MemberTypes { get; } = [];

    public Dictionary<string, JsonElement> Of(string?[] originals)
    {
        Dictionary<string, JsonElement> fields = [];
        foreach (var (column, text) in table.Columns.Zip(originals))
        {
            var type = capture.Records.JsonTypeOf(column) ?? column.Type.Data;
            Add(fields, column.Field, JsonOf(text, type.Kind), type, isMember: false);
        }

        return fields;
    }

    private static JsonElement JsonOf(string? text, DataKind kind) => (text, kind) switch
    {
        (not null, DataKind.Json or DataKind.Array or DataKind.Row)
            when CanonicalText.Parse(Encoding.UTF8.GetBytes(text)) is { } json => json,
        ("t" or "f", DataKind.Boolean) => JsonSerializer.SerializeToElement(text == "t"),
        _ => JsonSerializer.SerializeToElement(text),
    };

    private void Add(Dictionary<string, JsonElement> fields, string name, JsonElement value, DataType? type, bool isMember)
    {
        if (_rules.Masked.Contains(name)) return;
        if (_rules.Flattens && value.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in value.EnumerateObject().Where(member => !_rules.Masked.Contains(member.Name)))
            {
                var declared = type?.Kind == DataKind.Row ? type.Fields.FirstOrDefault(field => field.Name == member.Name)?.Type : null;
                Add(fields, $"{name}_{member.Name}", member.Value, declared, isMember: true);
            }
        }
        else if (_rules.IsPicked(name) && !(isMember && table.IndexOf(name) >= 0))
        {
            var hasMembers = _rules.Masked.Count > 0 && value.ValueKind is JsonValueKind.Object or JsonValueKind.Array;
            var masked = hasMembers ? _rules.Masked.MaskInText(value.GetRawText()) : null;
            fields[_rules.Renamed(name)] = masked is null ? value : CanonicalText.Parse(Encoding.UTF8.GetBytes(masked)) ?? value;
            if (isMember && type is not null) MemberTypes[_rules.Renamed(name)] = type;
        }
    }
}
