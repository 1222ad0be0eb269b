using System.Text.Json;
using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Postgres;

/// <param name="hasTextDomains">Whether the encoding <c>json</c> writes domains as text, as 1.0.0 did.</param>
internal sealed class PostgresDialect(string database, bool hasTextDomains) : SourceDialect
{
    public override DataType SourceType { get; } = DataType.Row(
        "actorbroker.postgres.Source",
        [
            new("db", Text), new("schema", Text), new("table", Text), new("ts_ms", Number), new("snapshot", DataType.Of(DataKind.Boolean)),
            new("lsn", Number), new("index", Number.OrNull()), new("txId", Number.OrNull()),
        ]);

    public override object?[] SourceOf(SourceTable table, in ChangeOrigin origin) =>
    [
        database, table.Schema, table.Name, origin.TimeMs, origin.Transaction is null, (long)origin.Commit,
        origin.Transaction is null ? null : origin.Index, (long?)origin.Transaction,
    ];

    public override void WriteSource(Utf8JsonWriter json, SourceTable table, in ChangeOrigin origin)
    {
        json.WriteStartObject();
        json.WriteString("db"u8, database);
        json.WriteString("schema"u8, table.Schema);
        json.WriteString("table"u8, table.Name);
        json.WriteNumber("ts_ms"u8, origin.TimeMs);
        json.WriteBoolean("snapshot"u8, origin.Transaction is null);
        json.WriteNumber("lsn"u8, origin.Commit);
        if (origin.Transaction is { } transaction)
        {
            json.WriteNumber("index"u8, origin.Index);
            json.WriteNumber("txId"u8, transaction);
        }

        json.WriteEndObject();
    }

    public override string TransactionIdOf(in ChangeOrigin origin) => $"{origin.Transaction}:{origin.Commit}";

    /// <summary>Varchar values of any limit are the same.</summary>
    public override string KeyTypeOf(SourceColumn column) => column.TypeId is BuiltInTypes.Varchar or BuiltInTypes.TextId ? "text"
        : $"{column.TypeId}({column.Modifier}):{column.Type.Data}";

    public override DataType PlainTypeOf(SourceColumn column) =>
        (hasTextDomains && column.TypeId != column.Type.BaseId ? ColumnType.Text : column.Type).Data;

    public override string FullBeforeImageStatement(SourceTable table) => $"ALTER TABLE {table.Sql} REPLICA IDENTITY FULL";
}
