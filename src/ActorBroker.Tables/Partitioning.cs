using System.Text;
using System.Text.Json.Serialization;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>A partition spec, which has one field. Spec 0 is the day or hour of the record's timestamp.</summary>
internal sealed record PartitionSpec(int Id, int SourceId, string Transform, string Name)
{
    public const string Identity = "identity";
    private const int FirstFieldId = 1000;

    public int FieldId => FirstFieldId + Id;

    /// <summary>The kind of the partition values.</summary>
    public DataKind KindIn(IReadOnlyDictionary<int, DataKind> columns) =>
        Transform == Identity ? columns[SourceId] : Transform == "day" ? DataKind.Date : DataKind.Int32;
}

/// <summary>The partition of a file. Both parts are null for the partition of nulls.</summary>
/// <param name="Number">An integer or boolean, or years, months, days or hours since 1970.</param>
internal readonly record struct PartitionValue(long? Number, string? Text = null)
{
    /// <summary>Iceberg orders text by its UTF-8 bytes.</summary>
    public static readonly Comparer<PartitionValue> Order = Comparer<PartitionValue>.Create((one, other) =>
        one.Text is null || other.Text is null
            ? (!one.IsNull, one.Number).CompareTo((!other.IsNull, other.Number))
            : Encoding.UTF8.GetBytes(one.Text).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(other.Text)));

    public bool IsNull => Number is null && Text is null;

    /// <summary>As a bound in a manifest list.</summary>
    public byte[]? ToBound(DataKind kind) => IsNull ? null : kind switch
    {
        DataKind.String => Encoding.UTF8.GetBytes(Text!),
        DataKind.Boolean => [(byte)Number!.Value],
        DataKind.Int64 => BitConverter.GetBytes(Number!.Value),
        _ => BitConverter.GetBytes((int)Number!.Value),
    };
}

/// <summary>The rows of a buffer that belong to one partition.</summary>
internal sealed class PartitionRows(PartitionValue key) : List<int>
{
    public PartitionValue Key => key;
}

/// <summary>The setting <c>table.partition.by</c>, and the column that it means.</summary>
internal sealed class ColumnPartitioning
{
    [JsonPropertyName("setting")]
    public string? Setting { get; set; }

    /// <summary>The field that the setting named, which may have been renamed since.</summary>
    [JsonPropertyName("field")]
    public string? Field { get; set; }

    /// <summary>The columns of all partition specs. Engines cannot load a table whose schema lacks one.</summary>
    [JsonPropertyName("sources")]
    public HashSet<int> Sources { get; init; } = [];

    /// <summary>The names of the partition fields, which no column may have.</summary>
    [JsonPropertyName("names")]
    public HashSet<string> Names { get; init; } = [];

    /// <summary>Why the last rows were partitioned by their timestamp instead.</summary>
    [JsonPropertyName("problem")]
    public string? Problem { get; set; }

    public void Apply(string setting)
    {
        if (setting != (Setting ?? "")) (Setting, Field, Problem) = (setting, TableNames.ParsePartitionBy(setting)?.Field, null);
    }
}

/// <summary>Computes the partitions of a buffer's rows.</summary>
/// <param name="Problem">Why the rows are partitioned by their timestamp instead of the column that <c>table.partition.by</c> names; null
/// if there is no such problem.</param>
internal sealed record Partitioner(ColumnVector Column, string Transform, string? Problem = null)
{
    private const long HourMicros = 3600L * 1_000_000, DayMicros = 24 * HourMicros;

    /// <summary>Rows are partitioned by their timestamp until the table has a suitable column.</summary>
    /// <param name="unit">The transform for partitioning by timestamp: day or hour.</param>
    public static Partitioner For(RowBuffer rows, ColumnEvolution columns, ColumnPartitioning wanted, string unit)
    {
        if (TableNames.ParsePartitionBy(wanted.Setting ?? "") is not var (transform, _)) return new(rows.Timestamp, unit);
        var column = columns.LiveOf(wanted.Field!) ?? rows.Root.Children.Find(each => each.Name == wanted.Field);
        var isSuitable = column?.Kind switch
        {
            DataKind.String or DataKind.Boolean or DataKind.Int32 or DataKind.Int64 => transform == PartitionSpec.Identity,
            DataKind.Date => transform != "hour",
            DataKind.Timestamp or DataKind.TimestampTz => transform != PartitionSpec.Identity,
            _ => false,
        };
        if (isSuitable) return new(column!, transform);
        var why = column is null
            ? $"the table has no column {wanted.Field}"
            : $"column {column.Name} is a {IcebergSchema.NameOf(column.Type)}. Change that setting, or the type in {TableNames.Columns}";
        return new(rows.Timestamp, unit, $"rows are not partitioned by {TableNames.PartitionBy}={wanted.Setting}, because {why}");
    }

    public PartitionValue Of(int row)
    {
        if (!Column.Has(row)) return default;
        if (Column.Kind == DataKind.String) return new(null, Encoding.UTF8.GetString(Column.BytesAt(row).Span));
        if (Transform == PartitionSpec.Identity) return new(Column[row]);
        if (Transform == "hour") return new(Floor(Column[row], HourMicros));
        var day = Column.Kind == DataKind.Date ? Column[row] : Floor(Column[row], DayMicros);
        if (Transform == "day") return new(day);
        var epoch = DateOnly.FromDateTime(DateTime.UnixEpoch);
        var date = DateOnly.FromDayNumber((int)Math.Clamp(epoch.DayNumber + day, 0, DateOnly.MaxValue.DayNumber));
        return new(Transform == "year" ? date.Year - epoch.Year : ((date.Year - epoch.Year) * 12) + date.Month - 1);
    }

    public List<PartitionRows> Group(List<int> rows)
    {
        OrderedDictionary<PartitionValue, PartitionRows> groups = [];
        PartitionRows? group = null;
        foreach (var row in rows)
        {
            // Consecutive rows mostly share their partition, which saves its lookup.
            var partition = Of(row);
            if (partition != group?.Key && !groups.TryGetValue(partition, out group)) groups[partition] = group = new(partition);
            group.Add(row);
        }

        return [.. groups.Values];
    }

    private static long Floor(long value, long unit) => (value / unit) - (value % unit < 0 ? 1 : 0);
}
