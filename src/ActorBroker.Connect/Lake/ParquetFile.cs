using ActorBroker.Connect.Rows;
using Parquet;
using Parquet.Data;
using Parquet.Schema;
using DataField = ActorBroker.Connect.Rows.DataField;
using Leaf = Parquet.Schema.DataField;

namespace ActorBroker.Connect.Lake;

/// <summary>Writes rows of the row model as Parquet, with logical types. Every field is optional.</summary>
internal static class ParquetFile
{
    /// <param name="columns">Decimals need a precision. A <see cref="DataField.Number"/> becomes the field ID of a scalar.</param>
    /// <param name="valuesOf">A column's value in each row, asked for one column at a time; null for a file without rows.</param>
    public static async Task WriteAsync(
        IReadOnlyList<DataField> columns, Func<DataField, object?[]>? valuesOf, Stream to, CancellationToken ct)
    {
        var schema = new ParquetSchema(columns.Select(FieldOf));
        await using var writer = await ParquetWriter.CreateAsync(schema, to, cancellationToken: ct);
        if (valuesOf is null) return;
        using var group = writer.CreateRowGroup();
        foreach (var (column, field) in columns.Zip(schema.Fields))
        {
            await WriteAsync(group, field, column.Type, [.. valuesOf(column).Select(value => Cell.Of(value, 0, 0))], 0, ct);
        }

        // The library writes the bounds of timestamps in milliseconds whatever their unit, and those of UUIDs in another byte order.
        var leaves = schema.GetDataFields();
        ParquetFooter.RemoveBounds(
            ParquetFooter.Of(writer), index => leaves[index].ClrType == typeof(DateTime) || leaves[index].ClrType == typeof(Guid));
    }

    private static Field FieldOf(DataField field)
    {
        var (name, type, number) = field;
        Field created = type.Kind switch
        {
            DataKind.Boolean => new DataField<bool?>(name),
            DataKind.Int16 or DataKind.Int32 => new DataField<int?>(name),
            DataKind.Int64 => new DataField<long?>(name),
            DataKind.Float32 => new DataField<float?>(name),
            DataKind.Float64 => new DataField<double?>(name),
            DataKind.Decimal => new BigDecimalDataField(name, type.Precision, type.Scale, isNullable: true),
            DataKind.String or DataKind.Json => new DataField<string>(name, nullable: true),
            DataKind.Bytes => new DataField<byte[]>(name, nullable: true),
            DataKind.Date => new DataField<DateOnly?>(name),
            DataKind.Time => new TimeDataField(name, TimeUnitPrecision.Micros, isNullable: true) { IsAdjustedToUtc = false },
            DataKind.Timestamp or DataKind.TimestampTz => new DateTimeDataField(
                name, DateTimeFormat.Timestamp, type.Kind == DataKind.TimestampTz, DateTimeTimeUnit.Micros, isNullable: true),
            DataKind.Uuid => new DataField<Guid?>(name),
            DataKind.Array => new ListField(name, FieldOf(new(ListField.ElementName, type.Item!))),
            DataKind.Row => new StructField(name, [.. type.Fields.Select(FieldOf)]),
        };
        if (number > 0 && created is Leaf leaf) leaf.FieldId = number;
        return created;
    }

    /// <summary>Splits nested values into their leaf columns.</summary>
    /// <param name="lists">The number of lists around the field.</param>
    private static async Task WriteAsync(
        ParquetRowGroupWriter group, Field field, DataType type, Cell[] cells, int lists, CancellationToken ct)
    {
        switch (field)
        {
            case ListField list:
                await WriteAsync(group, list.Item, type.Item!, [.. cells.SelectMany(cell => cell.Items(lists + 1))], lists + 1, ct);
                break;
            case StructField row:
                foreach (var (index, member) in row.Fields.Index())
                {
                    await WriteAsync(group, member, type.Fields[index].Type, [.. cells.Select(cell => cell.Member(index))], lists, ct);
                }

                break;
            default:
                await WriteLeafAsync(group, (Leaf)field, type, cells, ct);
                break;
        }
    }

    private static Task WriteLeafAsync(ParquetRowGroupWriter group, Leaf field, DataType type, Cell[] cells, CancellationToken ct)
    {
        return type.Kind switch
        {
            DataKind.Boolean => Write(value => (bool)value),
            DataKind.Int16 or DataKind.Int32 => Write(value => (int)(long)value),
            DataKind.Int64 => Write(value => (long)value),
            DataKind.Float32 => Write(value => (float)value),
            DataKind.Float64 => Write(value => (double)value),
            DataKind.Decimal => Write(value => new BigDecimal(((DecimalValue)value).Unscaled(type.Scale), type.Precision, type.Scale)),
            DataKind.Bytes => Write(value => new ReadOnlyMemory<byte>((byte[])value)),
            DataKind.Date => Write(value => (DateOnly)value),
            DataKind.Time => Write(value => ((TimeSpan)value).Ticks / TimeSpan.TicksPerMicrosecond),

            // The library would shift any other kind by the worker's time zone.
            DataKind.Timestamp or DataKind.TimestampTz => Write(value => DateTime.SpecifyKind((DateTime)value, DateTimeKind.Utc)),
            DataKind.Uuid => Write(value => (Guid)value),
            _ => Write(value => ((string)value).AsMemory()),
        };

        Task Write<T>(Func<object, T> convert)
            where T : struct
        {
            ReadOnlyMemory<int>? repetitions = null;
            if (field.MaxRepetitionLevel > 0) repetitions = Array.ConvertAll(cells, cell => cell.Repetition);
            T[] values = [.. cells.Select(cell => cell.Value).OfType<object>().Select(convert)];
            return group.WriteAllPartsAsync<T>(field, values, Array.ConvertAll(cells, cell => cell.Definition), repetitions, ct);
        }
    }

    /// <summary>A value with Parquet's levels: how many fields on its path are present, and at which list it repeats.</summary>
    private readonly record struct Cell(object? Value, int Definition, int Repetition)
    {
        public static Cell Of(object? value, int parent, int repetition) => new(value, value is null ? parent : parent + 1, repetition);

        public Cell Member(int index) => Value is object?[] members ? Of(members[index], Definition, Repetition) : this;

        public IEnumerable<Cell> Items(int depth)
        {
            var list = this;
            return Value is object?[] { Length: > 0 } items
                ? items.Select((item, index) => Of(item, list.Definition + 1, index == 0 ? list.Repetition : depth))
                : [this with { Value = null }];
        }
    }
}
