using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Running;

/// <summary>A field of a row at any depth, with the names that the settings can have for it.</summary>
/// <param name="Path">With dots, as a filter names it; null within an array.</param>
/// <param name="Flat">Its name after flattening; null if flattening does not reach it.</param>
/// <param name="HasMembers">Whether flattening replaces it.</param>
internal readonly record struct RowField(string Name, string? Path, string? Flat, bool HasMembers = false)
{
    private static readonly RowField Root = new("", "", "");

    public bool IsTopLevel => Path == Name;

    public static RowField Column(string name) => new(name, name, name);

    /// <param name="row">A <see cref="TypedValue"/> or a <see cref="JsonNode"/>.</param>
    public static IEnumerable<RowField> AllIn(object? row) => Root.Below(row);

    private static JsonNode? Parse(string json)
    {
        try
        {
            return JsonNode.Parse(json, documentOptions: new() { AllowDuplicateProperties = false });
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private IEnumerable<RowField> Below(object? value)
    {
        var (self, inArray) = (this, new RowField(Name, null, null));
        return value switch
        {
            JsonObject fields => fields.SelectMany(field => self.Member(field.Key, field.Value, field.Value is JsonObject)),
            JsonArray items => items.SelectMany(inArray.Below),
            TypedValue { Type.Kind: DataKind.Json, Value: string json } =>
                (this == Root ? Root : this with { Flat = null }).Below(Parse(json)),
            TypedValue { Type.Kind: DataKind.Row } row => row.Type.Fields.SelectMany((field, at) =>
                self.Member(field.Name, new TypedValue(field.Type, (row.Value as object?[])?[at]), field.Type.Kind == DataKind.Row)),
            TypedValue { Type.Item: { } item } list =>
                (list.Value as object?[] ?? []).DefaultIfEmpty().SelectMany(each => inArray.Below(new TypedValue(item, each))),
            _ => [],
        };
    }

    private IEnumerable<RowField> Member(string name, object? value, bool hasMembers)
    {
        var field = new RowField(name, Join(Path, '.'), Join(Flat, '_'), hasMembers);
        return field.Below(value).Prepend(field);

        string? Join(string? parent, char separator) => parent switch { null => null, "" => name, _ => $"{parent}{separator}{name}" };
    }
}
