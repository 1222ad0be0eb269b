using System.Globalization;
using ActorBroker.Registry.Rows;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Tests.Tables;

/// <summary>One version of a database table's columns. It creates JSON change events in the format of the PostgreSQL source.</summary>
/// <param name="Columns">The number, name and type of each column, as in <c>1 id int32, 2 price decimal(10;2)</c>.</param>
internal sealed record SourceTableModel(long Version, string Columns, bool HasKey = true, uint Table = 7)
{
    /// <summary>Even keys are in partition 0, and odd ones in partition 1.</summary>
    public Record Row(int key, string fields, string op = "u") => Event(key, op, $"{{{fields}}}");

    public Record Truncate(int partition) => Event(partition, "t", "null") with { Key = "{}"u8.ToArray() };

    private static DataType TypeOf(string name) => name.Split('(', ';', ')') switch
    {
        [_, var precision, var scale, _] =>
            DataType.Decimal(int.Parse(precision, CultureInfo.InvariantCulture), int.Parse(scale, CultureInfo.InvariantCulture)),
        _ when name.EndsWith("[]", StringComparison.Ordinal) => DataType.Array(TypeOf(name[..^2])),
        _ => DataType.Of(Enum.Parse<DataKind>(name, ignoreCase: true)),
    };

    private Record Event(int key, string op, string after)
    {
        var columns = Columns.Split(", ").Select(column => column.Split(' '))
            .Select(parts => new ChangeColumn(int.Parse(parts[0], CultureInfo.InvariantCulture), parts[1], TypeOf(parts[2])));
        var value = $$"""{"op":"{{op}}","source":{"lsn":1},"after":{{after.Replace('\'', '"')}} }""";
        return TableDriver.Record(HasKey ? $$"""{"id":{{key}}}""" : null, value) with
        {
            TopicPartition = new("items", key % 2),
            Headers = [new ChangeColumns(Table, Version, HasKey, [.. columns]).ToHeader()],
        };
    }
}
