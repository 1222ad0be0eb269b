using System.Buffers;
using System.Text.Json;
using ActorBroker.Client;

namespace ActorBroker.Connect.Postgres;

/// <summary>Where a change is from.</summary>
/// <param name="Transaction">Null: a snapshot.</param>
internal readonly record struct ChangeOrigin(ChangePosition Position, uint? Transaction, long TimeMs);

/// <summary>Makes records of rows, in the form of docs/connectors/postgres.md. A row is its columns as the server prints them.</summary>
internal sealed class ChangeRecords : IDisposable
{
    /// <summary>Stands in a row for a large value that the server has not sent again. No text of PostgreSQL has this letter.</summary>
    public const string Unchanged = "\0";

    private const uint Bool = 16, Int8 = 20, Int2 = 21, Int4 = 23, Oid = 26, Json = 114, Float4 = 700, Float8 = 701, Numeric = 1700, Jsonb = 3802;
    private readonly ConnectorContext _context;
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly Utf8JsonWriter _json;
    private readonly Dictionary<uint, string> _topics = [];
    private readonly IReadOnlyList<string> _masked;
    private readonly bool _isPlain;
    private readonly bool _tellsTransactions;

    public ChangeRecords(ConnectorContext context)
    {
        _context = context;
        _masked = context.Settings.List("mask");
        _isPlain = context.Settings.Choice("format", "change", "after") == "after";
        _tellsTransactions = context.Settings.Flag("transactions");
        _json = new Utf8JsonWriter(_buffer, new() { Encoder = JsonText.Options.Encoder, SkipValidation = true });
    }

    public string DatabaseName { get; set; } = "";

    public string TopicOf(SourceTable table) => _topics.GetValueOrDefault(table.Id)
        ?? (_topics[table.Id] = string.Concat($"{_context.Name}.{table}".Select(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_' ? $"{letter}" : $"_{(int)letter:x}")));

    /// <exception cref="ConnectorException">The records of these tables could never be written.</exception>
    public void Require(SourceTable[] tables)
    {
        // Brokers take two names that differ only in points and underscores for the same.
        if (tables.GroupBy(table => TopicOf(table).Replace('.', '_')).FirstOrDefault(same => same.Count() > 1) is { } clash)
        {
            throw new ConnectorException($"{string.Join(" and ", clash)} would share the topic {TopicOf(clash.First())}: give each a connector");
        }

        foreach (var table in tables)
        {
            if (table.Key.Select(part => part.Name).FirstOrDefault(_masked.Contains) is { } name)
            {
                throw _context.Settings.Wrong("mask", $"names {name}, which is in the primary key of {table}: masked, all keys would be the same");
            }
        }
    }

    /// <summary>A masked column that is renamed must not come out as it is.</summary>
    /// <param name="shape">That the table had before.</param>
    public void KeepMasks(SourceTable table, string shape)
    {
        if (_masked.Count == 0) return;
        string[] names = [.. table.Columns.Select(column => column.Name)];
        string[] gone = [.. _masked.Where(Had).Except(names)], come = [.. names.Where(name => !Had(name))];
        if (come.Count(_masked.Contains) < Math.Min(gone.Length, come.Length))
        {
            throw new ConnectorException($"{table} has lost the masked column {string.Join(", ", gone)}, and has {string.Join(", ", come)} now: add its new name to the setting mask; if it was dropped, take it out there");
        }

        bool Had(string name) => $" {shape}".Contains($" {name}:", StringComparison.Ordinal);
    }

    /// <param name="operation">c, u, d, r or t.</param>
    /// <param name="isBeforeWhole">False: only the key of <paramref name="before"/> is known.</param>
    public void Add(SourceBatch batch, SourceTable table, in ChangeOrigin origin, string operation, string?[]? before = null, string?[]? after = null, bool isBeforeWhole = false)
    {
        WriteRow(table, after ?? before ?? [], isKeyOnly: true);
        var record = new ProducerRecord<byte[], byte[]>(TopicOf(table), Take(), null) { Partition = operation == "t" ? SourceBatch.AllPartitions : null };
        if (_isPlain && after is not null)
        {
            WriteRow(table, after, isKeyOnly: false);
            batch.Add(record with { Value = Take(), Headers = RowChange.PlainRow });
        }
        else if (!_isPlain || operation == "t")
        {
            _json.WriteStartObject();
            _json.WritePropertyName("before"u8);
            WriteRow(table, before, isKeyOnly: !isBeforeWhole);
            _json.WritePropertyName("after"u8);
            WriteRow(table, after, isKeyOnly: false);
            _json.WriteString("op"u8, operation);
            if (before is not null) _json.WriteString("before_has"u8, isBeforeWhole ? "row"u8 : "key"u8);
            WriteSource(table, origin);
            _json.WriteEndObject();
            batch.Add(record with { Value = Take() });
        }

        if (operation == "d") batch.Add(record);
    }

    /// <param name="origin">For the end: its index is the number of changes.</param>
    public void AddBoundary(SourceBatch batch, in ChangeOrigin origin, bool isEnd)
    {
        if (!_tellsTransactions) return;
        var id = $"{origin.Transaction}:{origin.Position.Commit}";
        batch.Add(new($"{_context.Name}.transaction", JsonSerializer.SerializeToUtf8Bytes(new { id }), JsonSerializer.SerializeToUtf8Bytes(
            new { status = isEnd ? "END" : "BEGIN", id, event_count = isEnd ? origin.Position.Index : (long?)null, ts_ms = origin.TimeMs })));
    }

    public void Dispose() => _json.Dispose();

    /// <summary>No column takes the name of the list of those that are unchanged.</summary>
    private static string FieldOf(SourceColumn column) => column.Name.AsSpan().TrimEnd('_') is RowChange.UnchangedField ? $"{column.Name}_" : column.Name;

    private void WriteSource(SourceTable table, in ChangeOrigin origin)
    {
        _json.WriteStartObject("source"u8);
        _json.WriteString("db"u8, DatabaseName);
        _json.WriteString("schema"u8, table.Schema);
        _json.WriteString("table"u8, table.Name);
        _json.WriteNumber("ts_ms"u8, origin.TimeMs);
        _json.WriteBoolean("snapshot"u8, origin.Transaction is null);
        _json.WriteNumber("lsn"u8, origin.Position.Commit);
        if (origin.Transaction is { } transaction)
        {
            _json.WriteNumber("index"u8, origin.Position.Index);
            _json.WriteNumber("txId"u8, transaction);
        }

        _json.WriteEndObject();
    }

    private void WriteRow(SourceTable table, string?[]? row, bool isKeyOnly)
    {
        if (row is null)
        {
            _json.WriteNullValue();
            return;
        }

        _json.WriteStartObject();
        List<string>? unchanged = null;
        for (var i = 0; i < row.Length; i++)
        {
            var column = table.Columns[i];
            if (isKeyOnly && !column.IsKey) continue;
            if (row[i] == Unchanged) (unchanged ??= []).Add(FieldOf(column));
            else WriteValue(column, row[i]);
        }

        if (unchanged is not null)
        {
            _json.WriteStartArray(RowChange.UnchangedField);
            unchanged.ForEach(_json.WriteStringValue);
            _json.WriteEndArray();
        }

        _json.WriteEndObject();
    }

    private void WriteValue(SourceColumn column, string? text)
    {
        _json.WritePropertyName(FieldOf(column));
        switch (column.Type)
        {
            case Bool when text is not null:
                _json.WriteBooleanValue(text == "t");
                break;
            case Json or Jsonb when text is not null:
            case Int2 or Int4 or Int8 or Oid or Float4 or Float8 or Numeric when text is [.., >= '0' and <= '9']:
                _json.WriteRawValue(column.Type == Json ? text.Replace('\n', ' ').Replace('\r', ' ') : text, skipInputValidation: true);
                break;
            default:
                _json.WriteStringValue(text);
                break;
        }
    }

    private byte[] Take()
    {
        _json.Flush();
        var bytes = _buffer.WrittenSpan.ToArray();
        _buffer.ResetWrittenCount();
        _json.Reset();
        return bytes;
    }
}
