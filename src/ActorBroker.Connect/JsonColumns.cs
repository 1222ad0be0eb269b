using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Running;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect;

/// <summary>Finds the fields of a row that are JSON columns, by its schema or its <see cref="ChangeColumns"/>. A target that has only text
/// must keep their quotes, or <c>"5"</c> and <c>5</c> would be the same.</summary>
internal sealed class JsonColumns(FieldRules rules)
{
    private ChangeColumns? _header;
    private HashSet<string> _listed = [];

    /// <summary>Replaces the strings of JSON columns with their JSON text. The given row stays as it is, for a repeated write.</summary>
    public static JsonObject WithQuotes(JsonObject given, Func<string, bool> isJson)
    {
        var row = given;
        foreach (var (name, value) in given)
        {
            if (value?.GetValueKind() != JsonValueKind.String || !isJson(name)) continue;
            if (row == given) row = JsonNulls.Copy(given, keepsMarks: true)!.AsObject();
            row[name] = value.ToJsonString(JsonText.Options);
        }

        return row;
    }

    public Func<string, bool> Of(RowChange row)
    {
        if (Sql.SourceTypes.HeaderOf(row, _header) is var header && !ReferenceEquals(header, _header))
        {
            _header = header;
            _listed =
            [
                .. from column in header?.Columns ?? []
                   where column.Type?.Kind == DataKind.Json && rules.IsPicked(column.Name) && !rules.Masked.Contains(column.Name)
                   select rules.Renamed(column.Name),
            ];
        }

        var listed = _listed;
        return name => listed.Contains(name) || row.Types.GetValueOrDefault(name)?.Kind == DataKind.Json;
    }
}
