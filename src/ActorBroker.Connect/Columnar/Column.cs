using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Columnar;

/// <summary>A field of a Parquet schema. Every field is optional.</summary>
/// <param name="Id">The field ID; 0 writes none.</param>
/// <param name="Type">For a struct or list, only the type's kind is used. The nested types are in <see cref="Children"/>.</param>
internal sealed record Column(int Id, string Name, DataType Type)
{
    public const string ElementName = "element";

    /// <summary>A struct's fields, or a list's one element.</summary>
    public IReadOnlyList<Column> Children { get; init; } = [];

    /// <summary>The record field that fills the column. It differs from the column's name if another column already had the field's
    /// name.</summary>
    public string Source { get; init; } = Name;

    public static IEnumerable<Column> Flatten(IEnumerable<Column> columns) =>
        columns.SelectMany(column => Flatten(column.Children).Prepend(column));

    public static Dictionary<int, DataKind> KindsOf(IEnumerable<Column> columns) =>
        Flatten(columns).ToDictionary(column => column.Id, column => column.Type.Kind);

    public static int LastIdOf(IEnumerable<Column> columns) => Flatten(columns).Max(column => column.Id);
}
