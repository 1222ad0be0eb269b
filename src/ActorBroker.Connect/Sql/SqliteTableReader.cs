using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorBroker.Connect.Verification;
using Microsoft.Data.Sqlite;

namespace ActorBroker.Connect.Sql;

/// <summary>Reads a SQLite table. What a column makes of a value depends on its affinity, which the name of its type decides.</summary>
/// <param name="columns">The name, the type in upper case, and the default of each.</param>
internal sealed class SqliteTableReader(SqliteConnection connection, string table, List<string?[]> columns) : ITableReader
{
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;
    private readonly Dictionary<string, (Affinity Affinity, bool IsBinary)> _columns =
        columns.ToDictionary(row => row[0]!, row => (AffinityOf(row[1]!), Has(row[1]!, "BLOB", "BINARY")));

    private enum Affinity
    {
        None,
        Text,
        Numeric,
        Real,
    }

    public Task<IEnumerable<string>> ListDefaultedAsync(CancellationToken ct) =>
        Task.FromResult(columns.Where(row => row[2] is not null).Select(row => row[0]!));

    public async IAsyncEnumerable<Dictionary<string, string?>> ScanAsync([EnumeratorCancellation] CancellationToken ct)
    {
        await using var select = new SqliteCommand($"SELECT * FROM {Postgres.Database.Quote(table)}", connection);
        await using var reader = await select.ExecuteReaderAsync(ct);
        while (await reader.ReadAsync(ct))
        {
            yield return Enumerable.Range(0, reader.FieldCount).ToDictionary(reader.GetName, at => reader[at] switch
            {
                DBNull => null,
                byte[] bytes => TextOf(bytes),
                var value => Canonical(
                    _columns[reader.GetName(at)].Affinity, value is double number ? TextOf(number) : Convert.ToString(value, Invariant)!),
            });
        }
    }

    public Task<string?[]> ExpectAsync(string name, RecordValue[] values, CancellationToken ct)
    {
        var (affinity, isBinary) = _columns[name];
        return Task.FromResult(Array.ConvertAll(values, value =>
            (isBinary || value.Declared is not null) && value.ToBytes() is { } bytes ? TextOf(bytes)
            : value.Kind == JsonValueKind.Number && !value.IsJson ? Canonical(affinity, NumberOf(affinity, value.Text))
            : affinity > Affinity.Text && value.Kind is JsonValueKind.True or JsonValueKind.False
                ? Canonical(affinity, (value with { Listed = null }).PlainText)
            : Canonical(affinity, value.PlainText)));
    }

    private static bool Has(string type, params string[] parts) => parts.Any(part => type.Contains(part, StringComparison.Ordinal));

    private static Affinity AffinityOf(string type) => Has(type, "INT") ? Affinity.Numeric
        : Has(type, "CHAR", "CLOB", "TEXT") ? Affinity.Text
        : type == "" || Has(type, "BLOB") ? Affinity.None
        : Has(type, "REAL", "FLOA", "DOUB") ? Affinity.Real
        : Affinity.Numeric;

    private static string TextOf(byte[] bytes) => $"x'{Convert.ToHexString(bytes)}'";

    private static string TextOf(double number) => CanonicalText.OfNumber(number.ToString(Invariant));

    private static string? Canonical(Affinity affinity, string text) => affinity is Affinity.None or Affinity.Text ? text
        : text == "" ? null
        : affinity == Affinity.Numeric && long.TryParse(text, Invariant, out var whole) ? whole.ToString(Invariant)
        : double.TryParse(text, NumberStyles.Float, Invariant, out var number) ? TextOf(number)
        : text;

    /// <summary>A number may have another notation, but must have all its digits.</summary>
    private string NumberOf(Affinity affinity, string text)
    {
        if (long.TryParse(text, Invariant, out var whole)) return whole.ToString(Invariant);
        var number = double.Parse(text, Invariant);
        var printed = TextOf(number);
        if (affinity == Affinity.Text)
        {
            using var print = new SqliteCommand("SELECT CAST($1 AS TEXT)", connection);
            print.Parameters.AddWithValue("$1", number);
            printed = (string)print.ExecuteScalar()!;
        }

        return CanonicalText.OfNumber(printed) == CanonicalText.OfNumber(text) ? printed : text;
    }
}
