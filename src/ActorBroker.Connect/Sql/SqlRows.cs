using System.Text.Json.Nodes;
using ActorBroker.Connect.Running;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Sql;

/// <summary>Reads records as changes of SQL tables, with the names that their fields have there.</summary>
/// <param name="isPostgres">PostgreSQL has system columns, and has always got infinite dates.</param>
internal sealed class SqlRows(ConnectorSettings settings, bool isPostgres)
{
    /// <summary>The section of the settings <c>renames.TOPIC.FIELD = COLUMN</c>, which apply after <see cref="FieldRules"/>.</summary>
    public const string Renames = "renames";

    private readonly FieldRules _rules = new(settings);
    private readonly IReadOnlyDictionary<string, string> _renames = settings.Section(Renames);
    private readonly string[] _reserved =
        [SqlTable.Origin, PostgresSchema.Search, .. isPostgres ? (string[])["tableoid", "xmin", "xmax", "cmin", "cmax", "ctid"] : []];

    /// <summary>The columns of a record's header that reach the table, with their names there.</summary>
    public IEnumerable<(string Name, DataType Type)> ListedIn(ChangeColumns? header, string topic) =>
        from column in header?.Columns ?? []
        where column.Type is not null && _rules.IsPicked(column.Name) && !_rules.Masked.Contains(column.Name)
        let field = _rules.Renamed(column.Name)
        select (_renames.GetValueOrDefault($"{topic}.{field}", field), column.Type!);

    public IEnumerable<RowChange> Of(SinkBatch batch)
    {
        var rows = batch.Rows(marksJsonNulls: true);
        rows = WithInfinities(rows, batch);
        return (_renames.Count > 0 ? rows.Select(Rename) : rows).Select(row => row.RenameReserved(_reserved));
    }

    private static bool HasExtremes(DecodedRecord content) =>
        Infinities.MayBeExtreme(content.Value) || Infinities.MayBeExtreme(content.Key);

    private IEnumerable<RowChange> WithInfinities(IEnumerable<RowChange> rows, SinkBatch batch)
    {
        foreach (var row in rows)
        {
            if (row.IsEvent || !HasExtremes(batch.ContentOf(row.Record))) yield return Infinities.RestoreListed(row);
            else foreach (var form in WithInfinities(row)) yield return form;
        }
    }

    /// <summary>An infinite date and the last finite one are the same key to a topic, and a tombstone does not say which it means. So a
    /// change of such a key first deletes its other forms.</summary>
    private IEnumerable<RowChange> WithInfinities(RowChange row)
    {
        var (headers, given) = (row.Record.Headers, row.Key);
        if (!isPostgres && row.Record.Value is not null && !Infinities.AreListedIn(headers)) return [row];
        if (row.Before is { } before)
        {
            row = row with { EarlierBefore = JsonNulls.Copy(before, keepsMarks: true)!.AsObject() };
            if (isPostgres) Infinities.RestoreUnlisted(row.EarlierBefore, row.Types);
            Infinities.Restore(before, "before", headers, row.Types);
        }

        Infinities.Restore(row.Fields, "after", headers, row.Types);
        row = row with { Key = given.DeepClone().AsObject() };
        Infinities.Restore(row.Key, "after", headers, row.Types);
        List<JsonObject> forms = [given];
        foreach (var (name, value) in given)
        {
            if (Infinities.InfinityFor(value) is not { } infinity || !IsTime(name)) continue;
            forms.AddRange(forms.ConvertAll(form => With(form, name, infinity)));
        }

        var others = forms.Where(form => !JsonNode.DeepEquals(form, row.Key));
        return [.. others.Select(key => row with { Action = RowAction.Delete, Key = key, Fields = [], Unchanged = [] }), row];

        // In the encoding json, which has no such header, "infinity" is a key of its own.
        bool IsTime(string name) => row.Types.GetValueOrDefault(name)?.Kind is { } kind
            ? kind is DataKind.Date or DataKind.Timestamp or DataKind.TimestampTz
            : Infinities.AreListedIn(headers);
    }

    private static JsonObject With(JsonObject key, string name, string value)
    {
        var copy = key.DeepClone().AsObject();
        copy[name] = value;
        return copy;
    }

    /// <summary>A record that has both names keeps them, as one from before the source's rename may.</summary>
    private RowChange Rename(RowChange row)
    {
        var prefix = $"{row.Record.Topic}.";
        foreach (var (name, column) in _renames.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal)))
        {
            if (row.Has(name[prefix.Length..]) && !row.Has(column)) row = row.RenameField(name[prefix.Length..], column);
        }

        return row;
    }
}
