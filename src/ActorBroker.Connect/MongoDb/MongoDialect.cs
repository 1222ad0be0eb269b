using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.MongoDb;

/// <summary>The envelope's <c>source</c>, with the names that Debezium gives its fields.</summary>
/// <remarks>A change's commit position is its cluster time.</remarks>
internal sealed class MongoDialect : SourceDialect
{
    public override DataType SourceType { get; } = DataType.Row(
        "actorbroker.mongodb.Source",
        [
            new("connector", Text), new("db", Text), new("collection", Text), new("ts_ms", Number),
            new("snapshot", DataType.Of(DataKind.Boolean)), new("sec", Number), new("ord", Number),
        ]);

    public override object?[] SourceOf(SourceTable table, in ChangeOrigin origin) =>
        ["mongodb", table.Schema, table.Name, origin.TimeMs, origin.Transaction is null, (long)(origin.Commit >> 32),
            (long)(uint)origin.Commit];

    public override string TransactionIdOf(in ChangeOrigin origin) => $"{origin.Commit}";

    public override string KeyTypeOf(SourceColumn column) => $"{column.TypeId}";

    public override string FullBeforeImageStatement(SourceTable table) =>
        $"db.runCommand({{ collMod: {MongoConnection.Quote(table.Name)}, changeStreamPreAndPostImages: {{ enabled: true }} }})";
}
