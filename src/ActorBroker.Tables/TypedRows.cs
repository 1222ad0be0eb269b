using ActorBroker.Connect;
using ActorBroker.Connect.Columnar;
using ActorBroker.Connect.Lake;
using ActorBroker.Connect.Rows;

namespace ActorBroker.Tables;

/// <summary>Writes values that have a schema into a buffer, whose columns follow that schema as far as Iceberg allows.</summary>
/// <param name="declared">The fields of <c>table.columns</c>, which keep their type whatever the schema says.</param>
internal sealed class TypedRows(RowBuffer buffer, IReadOnlySet<string> declared)
{
    /// <summary>Deeper values are stored as JSON text.</summary>
    private const int DepthMax = 16;
    private readonly Dictionary<DataType, Binding?[]> _bindings = new(ReferenceEqualityComparer.Instance);

    /// <summary>Needed after columns were removed.</summary>
    public void ForgetBindings() => _bindings.Clear();

    /// <param name="isChange">The row's list of unchanged fields is not a column.</param>
    /// <exception cref="FormatException">The value does not fit.</exception>
    public void Put(int row, DataType type, object value, bool isChange)
    {
        var isRow = type.Kind == DataKind.Row;
        if (!_bindings.TryGetValue(type, out var fields))
        {
            _bindings[type] = fields = [.. (isRow ? type.Fields : [new("value", type)]).Select(field =>
                isChange && field is { Name: RowChange.UnchangedField, Type.Kind: DataKind.Array } ? null : Bind(buffer.Root, field, 1))];
        }

        PutFields(fields, row, isRow ? (object?[])value : [value]);
    }

    private static void PutFields(Binding?[] fields, int slot, object?[] values)
    {
        var i = 0;
        try
        {
            for (; i < fields.Length; i++)
            {
                if (fields[i] is { } field) Put(field, slot, values[i]);
            }
        }
        catch (FormatException cause) when (TypeMismatch.IsUnnamed(cause))
        {
            throw TypeMismatch.InField(fields[i]!.Column.Source, cause);
        }
    }

    private static void Put(Binding binding, int slot, object? value)
    {
        if (value is null) return;
        var (column, type, children) = binding;
        switch (column.Kind)
        {
            case DataKind.Row:
                column.Set(slot, 0);
                PutFields(children, slot, (object?[])value);
                break;
            case DataKind.Array:
                var items = (object?[])value;
                var first = column.AddList(slot, items.Length);
                for (var i = 0; i < items.Length; i++) Put(children[0], first + i, items[i]);
                break;
            default:
                ScalarCells.Put(column, slot, type, value);
                break;
        }
    }

    private static DataType ColumnTypeOf(DataType type, int depth) => type.Kind switch
    {
        DataKind.Int16 => DataType.Of(DataKind.Int32),
        DataKind.Decimal => LakeTypes.Supported(type).OrNull(false),
        DataKind.Json => TypeWidening.Text,
        DataKind.Row or DataKind.Array when depth >= DepthMax || type is { Item: null, Fields: [] } => TypeWidening.Text,
        _ => DataType.Of(type.Kind),
    };

    /// <returns>The type that the column needs for such values; null if Iceberg cannot promote it to one.</returns>
    private static DataType? Promote(ColumnVector column, DataType source, int depth)
    {
        var (has, given) = (column.Type, ColumnTypeOf(source, depth));
        return (has.Kind, given.Kind) switch
        {
            (DataKind.Array, DataKind.Array) => Promote(column.Children[0], source.Item!, depth + 1) is null ? null : has,
            (DataKind.Int32, DataKind.Int64) or (DataKind.Float32, DataKind.Float64) => given,
            (DataKind.Int64, DataKind.Int32) or (DataKind.Float64, DataKind.Float32 or DataKind.Int32 or DataKind.Int64) => has,
            (DataKind.Decimal, DataKind.Decimal) when given.Scale <= has.Scale => DataType.Decimal(
                Math.Clamp(given.Precision - given.Scale + has.Scale, has.Precision, TableNames.PrecisionMax), has.Scale),
            (DataKind.String, not DataKind.Bytes) => has,
            _ => has == given ? has : null,
        };
    }

    private Binding Bind(ColumnVector parent, DataField field, int depth)
    {
        var (name, type, _) = field;
        var known = buffer.ColumnsOf(parent, name);
        if (depth == 1 && declared.Contains(name) && known is [{ Children: [] } fixedColumn]) return new(fixedColumn, type, []);
        var column = known.FirstOrDefault(each => Promote(each, type, depth) is not null);
        column?.Type = Promote(column, type, depth)!;
        column ??= buffer.AddColumn(parent, name, ColumnTypeOf(type, depth));
        return new(column, type, column.Kind switch
        {
            DataKind.Row => [.. type.Fields.Select(member => Bind(column, member, depth + 1))],
            DataKind.Array => [Bind(column, new(Column.ElementName, type.Item!), depth + 1)],
            _ => [],
        });
    }

    /// <summary>Where the values of one field of one schema go.</summary>
    private sealed record Binding(ColumnVector Column, DataType Type, Binding[] Children);
}
