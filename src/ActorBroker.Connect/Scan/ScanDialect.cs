using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Scan;

/// <summary>The envelope's <c>source</c>. Its time is when the row was read, because the time of the change is unknown.</summary>
internal sealed class ScanDialect : SourceDialect
{
    public override DataType SourceType { get; } = DataType.Row(
        "actorbroker.scan.Source",
        [new("connector", Text), new("table", Text), new("ts_ms", Number), new("snapshot", DataType.Of(DataKind.Boolean))]);

    public override object?[] SourceOf(SourceTable table, in ChangeOrigin origin) =>
        [ScanSource.Kind, $"{table}", origin.TimeMs, origin.Transaction is null];

    public override string TransactionIdOf(in ChangeOrigin origin) =>
        throw new NotSupportedException("The settings of a scan refuse transaction boundaries.");

    public override string FullBeforeImageStatement(SourceTable table) =>
        throw new NotSupportedException("A scan does not admit a table whose route needs the old row.");
}
