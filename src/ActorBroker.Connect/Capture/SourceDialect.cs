using System.Text.Json;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>The parts of change records that depend on the kind of database.</summary>
internal abstract class SourceDialect
{
    protected static readonly DataType Text = DataType.Of(DataKind.String), Number = DataType.Of(DataKind.Int64);

    /// <summary>The type of the envelope's field <c>source</c>. Iceberg tables recognize a change event by its field <c>connector</c> or
    /// <c>lsn</c>.</summary>
    public abstract DataType SourceType { get; }

    /// <returns>A value for each field of <see cref="SourceType"/>.</returns>
    public abstract object?[] SourceOf(SourceTable table, in ChangeOrigin origin);

    /// <summary>Writes the value of the field <c>source</c> in the encodings without a schema.</summary>
    public virtual void WriteSource(Utf8JsonWriter json, SourceTable table, in ChangeOrigin origin) =>
        RowJson.Write(json, SourceType, SourceOf(table, origin));

    /// <summary>Identifies a transaction in the topic <c>NAME.transaction</c>.</summary>
    public abstract string TransactionIdOf(in ChangeOrigin origin);

    /// <summary>Names the type of a key column. If the name changes, so do the record keys.</summary>
    public virtual string KeyTypeOf(SourceColumn column) => $"{column.Type.Data}";

    /// <summary>The type of a column's values in the encoding <c>json</c>.</summary>
    public virtual DataType PlainTypeOf(SourceColumn column) => column.Type.Data;

    /// <summary>The statement that makes the database log the whole old row of an update.</summary>
    public abstract string FullBeforeImageStatement(SourceTable table);
}
