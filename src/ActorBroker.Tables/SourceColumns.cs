using ActorBroker.Connect;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Makes a table's columns follow those of a database table, whose columns have stable numbers in change events. A definition is
/// the list of these columns that an event carries.</summary>
internal sealed class SourceColumns(RowBuffer buffer, TableState state, ColumnEvolution evolution)
{
    /// <summary>Applies the renames and drops of the newest definition.</summary>
    /// <param name="keepsHistory">An append table keeps the values of dropped columns.</param>
    public void Apply(ChangeColumns definition, bool keepsHistory)
    {
        var isSameTable = definition.Table == state.SourceTable;
        state.SourceTable = definition.Table;
        List<(ColumnVector, string)> renames = [];
        foreach (var column in buffer.ValueColumns.Where(each => each.Source != CellErrors.Source).ToArray())
        {
            var origin = state.OriginOf(column.Id);
            if (!isSameTable) origin.Number = 0;
            if (origin.Number == 0)
            {
                // The field may have been renamed before its number was known, so its values stay until they are replaced.
                origin.IsAbsent = definition.Table != 0 && definition.Columns.All(each => each.Name != column.Source);
            }
            else if (definition.Columns.FirstOrDefault(each => each.Id == origin.Number) is { } current)
            {
                if (current.Name != column.Source) renames.Add((column, current.Name));
            }
            else if (keepsHistory)
            {
                evolution.MarkDropped(column);
            }
            else
            {
                evolution.Drop(column);
            }
        }

        evolution.Rename(renames);
    }

    /// <param name="field">The field, with the name and type that it has in the record.</param>
    /// <returns>Null if the column has been dropped since the record was written.</returns>
    public FieldBinding? Bind(ChangeColumns definition, DataField field, bool isNewest, bool keepsHistory)
    {
        var listed = definition.Columns.FirstOrDefault(each => each.Name == field.Name);
        var number = definition.Table == state.SourceTable ? listed?.Id ?? 0 : 0;
        if (!isNewest && number != 0)
        {
            var now = buffer.ValueColumns.FirstOrDefault(each => state.Columns.GetValueOrDefault(each.Id)?.Number == number);
            if (now is null && !keepsHistory) return null;
            field = field with { Name = now?.Source ?? ColumnEvolution.DroppedName(field.Name) };
        }

        var precedence = definition.Table == 0 ? SchemaPrecedence.Producer : isNewest ? SchemaPrecedence.Newest : SchemaPrecedence.Outdated;
        var (live, type) = (evolution.LiveOf(field.Name), $"{field.Type.OrNull(false)}");
        var before = live is null ? null : state.Columns.GetValueOrDefault(live.Id)?.SourceType;
        var isExact = precedence == SchemaPrecedence.Newest && before is not null && before != type;
        var binding = live is not null
            && (before == type || (!isExact && listed?.Type is not null && WasInferredFromJson(live, field.Type)))
            ? evolution.BindTo(live, field.Type, 1, precedence, isExact: false)
            : evolution.Bind(buffer.Root, field, 1, precedence, isExact);
        buffer.KeepNewColumns();
        var origin = state.OriginOf(binding.Column.Id);
        if (isNewest) (origin.SourceType, origin.IsAbsent) = (type, false);
        else if (live is null) origin.IsAbsent = definition.Table != 0;
        if (isNewest || number != 0)
        {
            foreach (var column in buffer.ColumnsOf(buffer.Root, field.Name)) state.OriginOf(column.Id).Number = number;
        }

        return binding;
    }

    /// <summary>Whether the column's type is the one that JSON inference gives to values of this database type. Such a column keeps its
    /// type.</summary>
    private static bool WasInferredFromJson(ColumnVector column, DataType type) =>
        (column.Kind, type.Kind) is (DataKind.String, DataKind.Bytes) or (DataKind.Float64, DataKind.Decimal);
}
