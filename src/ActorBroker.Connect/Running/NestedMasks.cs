using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Running;

/// <summary>Applies the setting <c>mask</c> at every depth of a value: in objects, rows, arrays and JSON columns. A null stays.</summary>
internal static class NestedMasks
{
    private const string MaskJson = $"\"{FieldRules.MaskText}\"";
    private static readonly byte[] MaskBytes = Encoding.UTF8.GetBytes(MaskJson);

    extension(FieldList masked)
    {
        public void MaskIn(JsonNode? node)
        {
            for (var i = 0; node is JsonArray items && i < items.Count; i++) masked.MaskIn(items[i]);
            for (var i = 0; node is JsonObject fields && i < fields.Count; i++)
            {
                var (name, value) = fields.GetAt(i);
                if (value is not null && masked.Contains(name)) fields.SetAt(i, FieldRules.MaskText);
                else masked.MaskIn(value);
            }
        }

        /// <summary>Changes nothing else in the text, which may have a name twice.</summary>
        public string MaskInText(string json)
        {
            if (!json.Contains('{', StringComparison.Ordinal)) return json;
            try
            {
                return Splice(masked, Encoding.UTF8.GetBytes(json)) ?? json;
            }
            catch (Exception cause) when (cause is JsonException or InvalidOperationException)
            {
                return MaskJson;    // its names cannot be read, so any of them may be masked
            }
        }

        /// <returns>Null if no value of the type can have a masked member.</returns>
        public RowProjection? Within(DataType type) => masked.Count == 0 ? null : type.Kind switch
        {
            DataKind.Json => new(type, value => value is string json ? masked.MaskInText(json) : value),
            DataKind.Array when masked.Within(type.Item!) is { } item => new(
                DataType.Array(item.Type).OrNull(type.IsNullable),
                value => value is object?[] items ? Array.ConvertAll(items, item.Convert.Invoke) : null),
            DataKind.Row => WithinRow(masked, type),
            _ => null,
        };

        /// <returns>The name of a masked member, or null.</returns>
        public string? FindIn(JsonNode? node)
        {
            string? found = null;
            for (var i = 0; found is null && node is JsonArray items && i < items.Count; i++) found = masked.FindIn(items[i]);
            for (var i = 0; found is null && node is JsonObject fields && i < fields.Count; i++)
            {
                var (name, value) = fields.GetAt(i);
                found = masked.Contains(name) ? name : masked.FindIn(value);
            }

            return found;
        }
    }

    /// <summary>What a masked field becomes.</summary>
    public static RowProjection Whole(DataType type) =>
        new(DataType.Of(DataKind.String).OrNull(type.IsNullable), value => value is null ? null : FieldRules.MaskText);

    private static RowProjection? WithinRow(FieldList masked, DataType type)
    {
        RowProjection?[] parts = [.. type.Fields.Select(each => masked.Contains(each.Name) ? Whole(each.Type) : masked.Within(each.Type))];
        return parts.All(part => part is null) ? null : new(
            type with { Fields = [.. type.Fields.Zip(parts, (field, part) => field with { Type = part?.Type ?? field.Type })] },
            value => (value as object?[])?.Select((field, at) => parts[at] is { } part ? part.Convert(field) : field).ToArray());
    }

    /// <returns>Null if nothing is masked.</returns>
    private static string? Splice(FieldList masked, ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        ArrayBufferWriter<byte>? result = null;
        var copied = 0;
        while (reader.Read())
        {
            if (reader.TokenType != JsonTokenType.PropertyName || !masked.Contains(reader.GetString()!)) continue;
            if (!reader.Read() || reader.TokenType == JsonTokenType.Null) continue;
            (result ??= new(json.Length)).Write(json[copied..(int)reader.TokenStartIndex]);
            result.Write(MaskBytes);
            reader.Skip();
            copied = (int)reader.BytesConsumed;
        }

        result?.Write(json[copied..]);
        return result is null ? null : Encoding.UTF8.GetString(result.WrittenSpan);
    }
}
