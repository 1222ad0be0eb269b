using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Capture;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect;

/// <param name="Id">Survives a rename and a change of type, and is never reused in its table. 0 if it is unknown.</param>
/// <param name="Name">The field of the row.</param>
/// <param name="Type">Null if the record's schema already gives the type.</param>
internal sealed record ChangeColumn(int Id, string Name, DataType? Type);

/// <summary>The columns of a change event's table, which the event carries in a header. They tell a renamed column from a new one, and
/// give the types that JSON cannot express.</summary>
/// <remarks>Every event has the header, because retention, compaction and a restart can make any event the first that is read.</remarks>
/// <param name="Table">The table that the column IDs belong to. 0 if several tables may share the topic.</param>
/// <param name="Version">Grows with each change of the columns, and so orders the events of different partitions.</param>
internal sealed record ChangeColumns(uint Table, long Version, bool HasKey, IReadOnlyList<ChangeColumn> Columns)
{
    public const string Header = InternalNames.ChangeColumnsHeader;

    private static readonly Dictionary<string, DataKind> Scalars = Enum.GetValues<DataKind>()
        .Where(kind => kind is not (DataKind.Array or DataKind.Row)).ToDictionary(kind => $"{DataType.Of(kind)}");

    /// <summary>Whether dates, times and byte strings are in PostgreSQL's text format, as they are when the source's encoding is
    /// <c>json</c>.</summary>
    public bool HasServerText { get; init; }

    private byte[]? Bytes { get; init; }

    /// <param name="previous">Is returned if the header is the same, which avoids parsing it for every record.</param>
    /// <returns>Null without the header.</returns>
    /// <exception cref="FormatException">The header is malformed.</exception>
    public static ChangeColumns? Read(IReadOnlyList<RecordHeader>? headers, ChangeColumns? previous = null)
    {
        for (var i = 0; i < headers?.Count; i++)
        {
            if (headers[i] is not { Key: Header, Value: { } bytes }) continue;
            return previous?.Bytes is { } known && bytes.AsSpan().SequenceEqual(known) ? previous : FromBytes(bytes);
        }

        return null;
    }

    /// <summary>Reads a value of a column that has a type.</summary>
    /// <param name="text">The content of a JSON string, or the text of any other JSON value. For a JSON column, always the
    /// latter.</param>
    /// <exception cref="FormatException">The text is not a valid value of the column's type.</exception>
    public object Parse(ChangeColumn column, string text) => (column.Type!.Kind, HasServerText) switch
    {
        (DataKind.Array or DataKind.Row, _) => RowJson.Read(column.Type, RowJson.ElementOf(text))
            ?? throw TypeMismatch.Of(text, column.Type),
        (DataKind.Bytes, true) => ValueText.Bytes(text),
        (DataKind.Date, true) => DateOnly.FromDateTime(ValueText.Timestamp(text, isUtc: false)),
        (DataKind.Time, true) => ValueText.Time(text),
        (DataKind.Timestamp or DataKind.TimestampTz, true) => ValueText.Timestamp(text, column.Type.Kind == DataKind.TimestampTz),
        _ => RowJson.Parse(column.Type, text),
    };

    public RecordHeader ToHeader()
    {
        var json = new JsonObject { ["table"] = Table, ["version"] = Version };
        if (!HasKey) json["keyless"] = true;
        if (HasServerText) json["text"] = true;
        json["columns"] = ToJson(Columns);
        return new(Header, JsonText.BytesOf(json));
    }

    /// <exception cref="FormatException">The header is malformed.</exception>
    public static ChangeColumns FromBytes(byte[] bytes)
    {
        try
        {
            var json = JsonNode.Parse(bytes) as JsonObject ?? [];
            return new((uint)Required(json["table"]), (long)Required(json["version"]), json["keyless"] is null, ColumnsOf(json["columns"]))
            {
                HasServerText = json["text"] is not null,
                Bytes = bytes,
            };
        }
        catch (Exception cause) when (cause is System.Text.Json.JsonException or InvalidOperationException or ArgumentException
            or OverflowException or FormatException)
        {
            throw new FormatException($"the header {Header} is malformed: {cause.Message}", cause);
        }
    }

    private static ChangeColumn ColumnOf(DataField field) => new(field.Number, field.Name, field.Type);

    private static JsonNode Required(JsonNode? node) => node ?? throw new FormatException("a part is missing");

    private static JsonArray ToJson(IEnumerable<ChangeColumn> columns) => new([.. columns.Select(column =>
        column.Type is null ? new JsonArray(column.Id, column.Name) : new JsonArray(column.Id, column.Name, ToJson(column.Type)))]);

    private static JsonNode ToJson(DataType type) => type.Kind switch
    {
        DataKind.Array => new JsonObject { ["array"] = ToJson(type.Item!) },
        DataKind.Row => new JsonObject { ["row"] = ToJson(type.Fields.Select(ColumnOf)) },
        _ => $"{type.OrNull(false)}",
    };

    private static ChangeColumn[] ColumnsOf(JsonNode? columns) => [.. Required(columns).AsArray().Select(each => Required(each).AsArray())
        .Select(each => new ChangeColumn((int)Required(each[0]), (string)Required(each[1])!, each.Count > 2 ? TypeOf(each[2]) : null))];

    /// <summary>A type that a later release has added is read as text.</summary>
    private static DataType TypeOf(JsonNode? node) => (Required(node) switch
    {
        JsonObject type when type["array"] is { } item => DataType.Array(TypeOf(item)),
        JsonObject type => DataType.Row("", ColumnsOf(type["row"]).Select(each =>
            new DataField(each.Name, each.Type ?? throw new FormatException("a field has no type"), each.Id))),
        var name when ((string)name!).Split('(', ',', ')') is ["decimal", var precision, var scale, ""] =>
            DataType.Decimal(int.Parse(precision, CultureInfo.InvariantCulture), int.Parse(scale, CultureInfo.InvariantCulture)),
        var name => DataType.Of(Scalars.GetValueOrDefault((string)name!, DataKind.String)),
    }).OrNull();
}
