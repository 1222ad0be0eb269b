using ActorBroker.Connect.Running;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>What the settings <c>flatten</c> and <c>pick</c> do to a column.</summary>
internal static class ColumnRules
{
    extension(FieldRules rules)
    {
        public bool IsFlattened(SourceColumn column) => rules.Flattens && column.Type.Data.Kind is DataKind.Row or DataKind.Json;

        public bool IsMember(string name, SourceColumn column) => rules.IsFlattened(column) && rules.CanBeMember(name, column.Name);

        /// <summary>In an outbox, <c>pick</c> names fields of the payload.</summary>
        public bool IsExcluded(SourceTable table, SourceColumn column) =>
            !table.IsOutbox && !rules.IsPicked(column.Field) && !rules.Picked.Any(name => rules.IsMember(name, column));
    }
}
