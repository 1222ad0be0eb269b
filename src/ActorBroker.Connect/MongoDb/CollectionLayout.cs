using System.Text;
using ActorBroker.Connect.Capture;
using MongoDB.Bson;
using static ActorBroker.Connect.MongoDb.RowDocuments;

namespace ActorBroker.Connect.MongoDb;

/// <summary>A collection as a table. Its columns are the top-level fields that have had a value, in the order of their appearance. They
/// are only ever added and widened.</summary>
internal sealed class CollectionLayout
{
    /// <summary>By collection, the type of each field, in the order of the columns.</summary>
    public static readonly StateFamily<OrderedDictionary<string, FieldType?>?> All =
        new("fields ", StateJson.Of<OrderedDictionary<string, FieldType?>>());

    /// <summary>Protobuf field numbers from 2,000 on are taken, and every record lists all columns.</summary>
    public const int ColumnsMax = 1000;
    private readonly MongoSettings _settings;
    private readonly string _topic;

    /// <summary>The key comes first. Its type is null until the first document.</summary>
    private readonly OrderedDictionary<string, FieldType?> _fields;
    private FieldType[] _types = [];
    private byte[][] _names = [];

    public CollectionLayout(MongoSettings settings, SourceTable table, string topic, StateView state)
    {
        (_settings, _topic, Table, Uuid) = (settings, topic, table, CapturedCollections.Uuids[table]);
        _fields = state[All[table]] ?? new() { [Id] = null };
        Describe();
    }

    public SourceTable Table { get; private set; }

    public StateEntry<string?> Uuid { get; }

    /// <summary>Whether the last document of <see cref="Fit"/> has fields beyond <see cref="ColumnsMax"/>.</summary>
    public bool OmitsFields { get; private set; }

    /// <summary>Before the first document the key's type is a guess, which the registry could refuse.</summary>
    public SourceTable ForTruncate =>
        _settings is { Format: not null, KeepsWholeDocuments: false } && _fields[Id] is null ? Table with { Columns = [] } : Table;

    /// <summary>Adds and widens columns until they hold a document.</summary>
    /// <returns>Whether <see cref="Table"/> has changed.</returns>
    public bool Fit(RawDocument? document)
    {
        OmitsFields = false;
        if (document is null || _settings.KeepsWholeDocuments) return false;
        var (isChanged, at) = (false, -1);
        foreach (var field in document.Value)
        {
            at = IndexOf(field, at + 1);
            if (field.Type == BsonType.Null && at != 0) continue;
            var (name, current) = at < 0 ? new(Encoding.UTF8.GetString(field.Name), null) : _fields.GetAt(at);
            if (at < 0 && !_settings.Needs(_topic, name)) continue;
            OmitsFields |= at < 0 && _fields.Count >= ColumnsMax
                && _fields.Keys.Count(each => _settings.Needs(_topic, each)) >= ColumnsMax;
            if (at < 0 && OmitsFields) continue;
            var wider = FieldTypes.Widen(current, field);
            if (wider != current) (_fields[name], isChanged) = (wider, true);
        }

        if (isChanged) Describe();
        return isChanged;
    }

    /// <summary>The row of a document that the columns <see cref="Fit"/>.</summary>
    public string?[]? RowOf(RawDocument? document)
    {
        if (document is null) return null;
        if (_settings.KeepsWholeDocuments && document.Value.Parse() is var whole)
        {
            return [BsonText.Canonical(whole[Id]), BsonText.Canonical(whole)];
        }

        var (row, at) = (new string?[_types.Length], -1);
        foreach (var field in document.Value)
        {
            at = IndexOf(field, at + 1);
            if (at == 0 || (at > 0 && field.Type != BsonType.Null)) row[at] = FieldTypes.TextOf(_types[at], field.ToValue());
        }

        return row;
    }

    public void StoreIn(StateEditor state) => state[All[Table]] = _fields;

    /// <param name="likely">Most documents have their fields in the order of the columns, and then no name is decoded.</param>
    private int IndexOf(RawField field, int likely) =>
        likely < _names.Length && field.Name.SequenceEqual(_names[likely]) ? likely : _fields.IndexOf(Encoding.UTF8.GetString(field.Name));

    private void Describe()
    {
        _names = [.. _fields.Keys.Select(Encoding.UTF8.GetBytes)];
        (string Name, FieldType Type)[] columns = _settings.KeepsWholeDocuments
            ? [(Id, FieldType.AnyText), (Document, FieldType.Json)]
            : [.. _fields.Select(field => (field.Key, field.Key != Id && _settings.IsText(Table, field.Key)
                ? FieldType.AnyText
                : field.Value ?? FieldType.ObjectId))];
        _types = Array.ConvertAll(columns, column => column.Type);
        Table = Table with
        {
            Key = [(Id, "")],
            Columns = [.. columns.Select((column, at) => new SourceColumn(column.Name, (uint)column.Type, -1, at == 0, at + 1, 0)
            {
                Type = FieldTypes.ColumnOf(column.Type, isKey: at == 0),
            })],
        };
    }
}
