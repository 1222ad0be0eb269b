using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Connect.MySql;
using ActorBroker.Connect.Verification;
using ActorBroker.Registry.Rows;
using static ActorBroker.Connect.MySql.MySqlDatabase;

namespace ActorBroker.Connect.Sql;

/// <summary>Reads a MariaDB or MySQL table. The server does not see the expected values, because it changes many without a word.</summary>
/// <param name="columns">The result of <c>SHOW FULL COLUMNS</c>: Field, Type, Collation, Null, Key, Default, Extra, Privileges, Comment.
/// </param>
internal sealed partial class MySqlTableReader(MySqlDatabase database, string table, List<string?[]> columns, bool isMariaDb) : ITableReader
{
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;
    private readonly OrderedDictionary<string, Column> _columns =
        new(columns.Select(row => KeyValuePair.Create(row[0]!, new Column(row[1]!, row[8] ?? ""))));

    public Task<IEnumerable<string>> ListDefaultedAsync(CancellationToken ct) =>
        Task.FromResult(columns.Where(row => row is not [_, _, _, "YES", _, null, "" or null, ..]).Select(row => row[0]!));

    public async IAsyncEnumerable<Dictionary<string, string?>> ScanAsync([EnumeratorCancellation] CancellationToken ct)
    {
        // The server prints a float with only six digits.
        var texts = _columns.Select(each => each.Value.IsBinary ? $"HEX({Quote(each.Key)})"
            : $"CAST({Quote(each.Key)}{each.Value.Family switch { "bit" => " | 0", "float" => " + 0e0", _ => "" }} AS CHAR)");
        await using var command = await database.CommandAsync($"SELECT {string.Join(", ", texts)} FROM {Quote(table)}", ct);
        command.CommandTimeout = 0;
        await using var reader = await command.ExecuteReaderAsync(ct);
        while (await reader.ReadAsync(ct))
        {
            yield return _columns.Zip(Postgres.Database.ValuesOf(reader))
                .ToDictionary(cell => cell.First.Key, cell => cell.Second is { } text ? Canonical(cell.First.Value, text) : null);
        }
    }

    public Task<string?[]> ExpectAsync(string name, RecordValue[] values, CancellationToken ct) =>
        Task.FromResult(Array.ConvertAll(values, value => _columns[name] switch
        {
            { IsBinary: true } column => Convert.ToHexString(value.ToBytes() ?? Encoding.UTF8.GetBytes(value.PlainText))
                .PadRight(column.Family == "binary" ? 2 * column.Digits.GetValueOrDefault() : 0, '0'),
            { Family: "json" } column => Canonical(column, value.Json.ToJsonString(JsonText.Options)),
            { IsNumberOrTime: true } column => value is { Kind: JsonValueKind.Null } or { Text: "" } ? null
                : Canonical(column, (value with { Declared = null, Listed = null }).PlainText),
            { IsOfSink: true } when value.Declared?.Kind is DataKind.Timestamp or DataKind.TimestampTz
                && DateTimeOffset.TryParse(value.Text, Invariant, DateTimeStyles.AssumeUniversal, out var time) =>
                time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.ffffff", Invariant),
            var column => Canonical(column, value.PlainText),
        }));

    /// <summary>A number keeps the zeros of the widest decimal when its column becomes text.</summary>
    [GeneratedRegex(@"^-?[0-9]+\.[0-9]{30}\z")]
    private static partial Regex WidestDecimal();

    [GeneratedRegex(@"^(-?)([0-9]{1,3}):([0-9]{2})(?::([0-9]{2}(?:\.[0-9]{1,9})?))?(?:\+00)?\z")]
    private static partial Regex Duration();

    [GeneratedRegex(@"(\.0*|(?<=\.[0-9]+?)0*)?(\+00)?\z")]
    private static partial Regex TimeSuffix();

    private string Canonical(Column column, string text) => column.Family switch
    {
        "decimal" => CanonicalText.OfNumber(text, column.Digits),
        "float" or "double" when double.TryParse(text, Invariant, out var number) =>
            (column.Digits is { } scale ? double.Parse(number.ToString($"F{scale}", Invariant), Invariant) : number) is var rounded
                && column.Family == "float" ? ((float)rounded + 0f).ToString(Invariant) : (rounded + 0d).ToString(Invariant),
        "date" or "datetime" or "timestamp" => TimeOf(column, text),
        "time" => Duration().Match(text) is { Success: true, Groups: var parts }
            ? $"{parts[1]}{TimeSpan.FromTicks(Rounded(column, parts.Values.Skip(2).Aggregate(0m, AddSexagesimal)))}"
            : text,
        _ when column.IsNumberOrTime => CanonicalText.OfNumber(text),
        "json" when CanonicalText.Parse(Encoding.UTF8.GetBytes(text)) is { } json => CanonicalText.OfJson(json),
        "char" => text.TrimEnd(' '),
        "enum" => text.ToLowerInvariant(),
        "set" => string.Join(',', text.ToLowerInvariant().Split(',').Distinct().Order(StringComparer.Ordinal)),
        "uuid" when Guid.TryParse(text, out var id) => $"{id}",
        "inet6" when IPAddress.TryParse(text, out var address) => $"{address}",
        _ => WidestDecimal().IsMatch(text) ? CanonicalText.OfNumber(text) : text,
    };

    private static decimal AddSexagesimal(decimal sum, Group part) => (60 * sum) + decimal.Parse($"0{part}", Invariant);

    /// <summary>A date such as 0000-00-00 stays text.</summary>
    private string TimeOf(Column column, string text)
    {
        if (text is not [_, _, _, _, '-', ..] || !DateTimeOffset.TryParse(text, Invariant, DateTimeStyles.AssumeUniversal, out var time))
        {
            return TimeSuffix().Replace(text, "");
        }

        if (column.Family == "date") return time.ToString("yyyy-MM-dd", Invariant);
        var ticks = Math.Min(DateTime.MaxValue.Ticks, Rounded(column, time.UtcTicks / TimeSpan.TicksPerMicrosecond / 1_000_000m));
        return new DateTime(ticks, DateTimeKind.Utc).ToString("yyyy-MM-dd HH:mm:ss.FFFFFF", Invariant);
    }

    /// <returns>Ticks. MariaDB cuts the digits that a column lacks, and MySQL rounds them.</returns>
    private long Rounded(Column column, decimal seconds) => (long)(TimeSpan.TicksPerSecond
        * Math.Round(seconds, column.Digits ?? 0, isMariaDb ? MidpointRounding.ToZero : MidpointRounding.AwayFromZero));

    private sealed class Column(string type, string comment)
    {
        public bool IsOfSink { get; } = comment.StartsWith("actorbroker: ", StringComparison.Ordinal);

        public string Family { get; } = type.Split('(', ' ')[0];

        /// <summary>The last number in the type's parentheses: a length, or the digits after the point.</summary>
        public int? Digits { get; } =
            type.Split('(', ',', ')') is [_, .., var last, _] && int.TryParse(last, Invariant, out var digits) ? digits : null;

        public bool IsBinary => ColumnFormat.Of(Family, false, 0, 0)?.Kind == ValueKind.Bytes;

        public bool IsNumberOrTime => Family is "tinyint" or "smallint" or "mediumint" or "int" or "bigint" or "bit" or "year" or "decimal"
            or "float" or "double" or "date" or "time" or "datetime" or "timestamp";
    }
}
