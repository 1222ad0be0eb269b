using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Registry;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Cli.Commands.Records;

/// <summary>Encodes the keys or the values of <c>produce</c> by a schema.</summary>
internal sealed class InputEncoder(string part, RecordEncoder encoder, DataType type)
{
    /// <param name="part"><c>key</c> or <c>value</c>.</param>
    /// <param name="schema"><c>latest</c>, an ID or a file, each with an optional <c>#Message</c>.</param>
    public static async Task<InputEncoder> OpenAsync(CommandContext context, string? url, string topic, string part, string schema)
    {
        var (registry, subject, ct) = (RegistryAccess.Open(context, url), $"{topic}-{part}", context.Cancellation);
        var (source, message) = !File.Exists(schema) && schema.LastIndexOf('#') is > 0 and var at
            ? (schema[..at], schema[(at + 1)..])
            : (schema, null);
        try
        {
            var id = int.TryParse(source, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
                : source != "latest"
                    ? await registry.RegisterAsync(subject, new(TypeOf(source), await File.ReadAllTextAsync(source, ct), []), ct)
                : (await registry.FindAsync(["subjects", subject, "versions", "latest"], withDeleted: false, ct))?.Id
                    ?? throw new FormatException($"subject {subject} has no schema: give a schema file. {RegistryAccess.Hint}");
            var codec = await new RecordCodecs(registry).CodecAsync(id, ct);
            return new(part, codec.Encoder(message), codec.TypeOf(message));
        }
        catch (Exception cause) when (cause is RegistryException or ConnectorException or FormatException)
        {
            var why = cause is UnknownSchemaException ? $"the registry has no such schema. {RegistryAccess.Hint}" : cause.Message;
            throw new CliException($"--{part}-schema {schema}: {why}", cause);
        }
    }

    /// <param name="number">The record's number, for errors.</param>
    /// <param name="isCsv">Whether the JSON has the cells of a CSV row, which are all strings.</param>
    public byte[] Encode(ReadOnlySpan<byte> json, long number, bool isCsv)
    {
        try
        {
            return encoder.EncodeJson(isCsv ? JsonText.BytesOf(ConvertCells(JsonNode.Parse(json)!.AsObject())) : json);
        }
        catch (FormatException cause)
        {
            throw new CliException($"the {part} of record {number} does not fit schema {encoder.SchemaId}: {cause.Message}", cause);
        }
    }

    private static string TypeOf(string file) => Path.GetExtension(file).ToLowerInvariant() switch
    {
        ".avsc" => "AVRO",
        ".proto" => "PROTOBUF",
        ".json" => "JSON",
        _ => throw new FormatException("give latest, a schema ID, or a file that ends with .avsc, .proto or .json"),
    };

    /// <summary>Cells get the types of their fields. An empty cell is a missing value, unless the field is a string.</summary>
    private JsonObject ConvertCells(JsonObject cells)
    {
        foreach (var (name, field, _) in type.Fields.Where(each => each.Type.Kind != DataKind.String))
        {
            try
            {
                if ((string?)cells[name] is not { } text) continue;
                if (text.Length == 0) cells.Remove(name);
                else cells[name] = RowJson.ToNode(field, RowJson.Parse(field, text));
            }
            catch (FormatException cause)
            {
                throw TypeMismatch.InField(name, cause);
            }
        }

        return cells;
    }
}
