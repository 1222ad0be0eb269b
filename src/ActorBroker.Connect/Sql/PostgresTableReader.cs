using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Postgres;
using ActorBroker.Connect.Verification;
using ActorBroker.Registry.Rows;
using Npgsql;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Sql;

/// <summary>Reads a PostgreSQL table. The server prints the expected values too, because only it knows all its types.</summary>
internal sealed class PostgresTableReader(Database database, string table, Dictionary<string, PostgresColumn> columns) : ITableReader
{
    public async Task<IEnumerable<string>> ListDefaultedAsync(CancellationToken ct) => (await database.QueryAsync("""
        SELECT attname FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
        WHERE attrelid = to_regclass($1) AND (atthasdef OR atthasmissing OR attnotnull OR typdefault IS NOT NULL)
        """, ct, Quote(table))).Select(row => row[0]!);

    public async IAsyncEnumerable<Dictionary<string, string?>> ScanAsync([EnumeratorCancellation] CancellationToken ct)
    {
        string[] names = [.. columns.Keys.Where(name => name != PostgresSchema.Search && columns[name].TypeName != "-")];
        await using var command = await database.CommandAsync($"SELECT {Quote(names)} FROM {Quote(table)}", ct);
        await using var reader = await command.ExecuteReaderAsync(ct);
        while (await reader.ReadAsync(ct))
        {
            yield return names.Zip(ValuesOf(reader)).ToDictionary(cell => cell.First, cell => Canonical(columns[cell.First], cell.Second));
        }
    }

    public async Task<string?[]> ExpectAsync(string name, RecordValue[] values, CancellationToken ct)
    {
        var column = columns[name];
        if (column.IsJson) return Array.ConvertAll(values, value => Canonical(column, value.Json.ToJsonString(JsonText.Options)));
        var isText = column.IsText || column.BaseName is "text[]" or "citext";
        var rows = values.Select(value => new
        {
            v = value.Kind == JsonValueKind.Null ? (column.IsText ? "null" : null)
                : column.IsText && value is { IsJson: true, Kind: JsonValueKind.String } ? value.PlainText
                : value.Text == "" && !column.TakesEmptyText && value.Declared?.Kind != DataKind.Bytes ? null
                : ServerFormOf(isText ? value with { Listed = null } : value, column.HasFloats),
        });
        try
        {
            var printed = await database.QueryAsync(
                $"SELECT v FROM jsonb_to_recordset($1) AS r (v {column.TypeName})", ct, JsonSerializer.Serialize(rows, JsonText.Options));
            return [.. printed.Select(row => Canonical(column, row[0]))];
        }
        catch (PostgresException refused) when (refused.SqlState is ['2', '2' or '3', ..] or ['5', '4', ..])
        {
            var half = values.Length / 2;
            return half == 0 ? [values[0].Text]
                : [.. await ExpectAsync(name, values[..half], ct), .. await ExpectAsync(name, values[half..], ct)];
        }
    }

    /// <summary>A numeric's trailing zeros depend on the type that its column had when it was written.</summary>
    private static string? Canonical(PostgresColumn column, string? text) => text is null ? null
        : column.Type?.Kind == DataKind.Decimal ? CanonicalText.OfNumber(text)
        : column.IsJson && CanonicalText.Parse(Encoding.UTF8.GetBytes(text)) is { } json ? CanonicalText.OfJson(json)
        : text;

    /// <summary>The server reads bytes only in hexadecimal, and keeps the sign of a zero only in a text.</summary>
    private static object? ServerFormOf(RecordValue value, bool isFloat)
    {
        return value.Json switch
        {
            JsonArray items => items.Select(item => PartOf(item, type => type?.Item)),
            JsonObject fields => fields.ToDictionary(
                field => field.Key,
                field => PartOf(field.Value, type => type?.Fields.FirstOrDefault(each => each.Name == field.Key)?.Type)),
            _ when value.ToBytes() is { } bytes => $"\\x{Convert.ToHexStringLower(bytes)}",
            var number when isFloat && NegativeZero.Is(number) => NegativeZero.Text,
            var other => (object)other,
        };

        object? PartOf(JsonNode? part, Func<DataType?, DataType?> typeOf) =>
            part is null ? null : ServerFormOf(new(part, typeOf(value.Declared), typeOf(value.Listed)), isFloat);
    }
}
