using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Running;

/// <summary><see cref="FieldRules"/> compiled for one row type: the resulting type, and the function that converts values.</summary>
/// <remarks>Rules that do not fit a type fit none of its records, so they throw <see cref="ConnectorException"/>.</remarks>
internal sealed record RowProjection(DataType Type, Func<object?, object?> Convert)
{
    public static bool IsEnvelope(DataType type, IReadOnlyList<RecordHeader>? headers) =>
        type.IndexOf("op") >= 0 && type.IndexOf("source") >= 0 && type.IndexOf("after") is >= 0 and var after
        && type.Fields[after].Type.Kind == DataKind.Row && !RowChange.IsPlainRow(headers);

    /// <summary>A stable Protobuf number for a field that has only a name. It lies above column numbers and the reserved range.</summary>
    public static int NumberOf(string name) =>
        20_000 + (int)(name.Aggregate(2166136261, (hash, letter) => unchecked((hash ^ letter) * 16777619)) % 500_000_000);

    public static RowProjection OfKey(DataType type, FieldRules rules)
    {
        RefuseMasked(null);
        var renamed = Renamed(type, type.Fields, rules);

        // Only its value shows the members of a key that has a JSON field.
        return new(renamed, rules.Masked.Within(type) is null ? value => value : RefuseMasked);

        object? RefuseMasked(object? key)
        {
            var names = RowField.AllIn(new TypedValue(type, key)).Select(each => each.Name);
            rules.RefuseMaskedKey(names.FirstOrDefault(rules.Masked.Contains));
            return key;
        }
    }

    public static RowProjection OfEnvelope(DataType type, FieldRules rules)
    {
        RowProjection[] parts = [.. type.Fields.Select(field => field is { Name: "before" or "after", Type.Kind: DataKind.Row }
            ? OfRow(field.Type, rules)
            : new(field.Type, value => value))];
        return new(
            type with { Fields = [.. type.Fields.Zip(parts, (field, part) => field with { Type = part.Type })] },
            value => (value as object?[])?.Select((field, at) => parts[at].Convert(field)).ToArray());
    }

    public static RowProjection OfRow(DataType type, FieldRules rules)
    {
        var all = type.Fields.SelectMany((field, at) => Expand(new(field, field.Name, row => Item(row, at)), field.Name, rules)).ToList();
        if (rules.Flattens) RefuseNamesInsideJson(all, rules);
        var outputs = all.Where(output => output.ListsUnchanged || rules.IsPicked(output.Field.Name)).ToArray();
        var names = outputs.ToLookup(output => (object?)output.Origin, output => (object?)rules.Renamed(output.Field.Name));
        var readers = Array.ConvertAll(outputs, output => output.ListsUnchanged
            ? row => (output.Read(row) as object?[])?.SelectMany(name => names[name]).ToArray()
            : output.Read);
        return new(
            Renamed(type, outputs.Select(output => output.Field), rules),
            row => row is null ? null : Array.ConvertAll(readers, read => read(row)));
    }

    private static object? Item(object? row, int at) => (row as object?[])?[at];

    /// <param name="ownName">The field's name before flattening.</param>
    private static IEnumerable<Output> Expand(Output output, string ownName, FieldRules rules)
    {
        var (field, origin, read) = output;
        var isMasked = rules.Masked.Contains(field.Name) || rules.Masked.Contains(ownName);
        if (isMasked || !rules.Flattens || field.Type.Kind != DataKind.Row)
        {
            var masked = isMasked ? NestedMasks.Whole(field.Type) : rules.Masked.Within(field.Type);
            return [masked is null ? output : new(field with { Type = masked.Type }, origin, row => masked.Convert(read(row)))];
        }

        return field.Type.Fields.SelectMany((inner, at) =>
        {
            var name = $"{field.Name}_{inner.Name}";
            var flat = new DataField(name, inner.Type.OrNull(inner.Type.IsNullable || field.Type.IsNullable), NumberOf(name));
            return Expand(new(flat, origin, row => Item(read(row), at)), inner.Name, rules);
        });
    }

    /// <summary>A JSON field has no fixed members and stays whole, so the flattened name of one of them would have no effect.</summary>
    private static void RefuseNamesInsideJson(List<Output> outputs, FieldRules rules)
    {
        var names = rules.Masked.Concat(rules.Picked);
        foreach (var name in names.Except(outputs.Select(output => output.Field.Name), StringComparer.OrdinalIgnoreCase))
        {
            var json = outputs.Select(output => output.Field)
                .FirstOrDefault(field => field.Type.Kind == DataKind.Json && rules.CanBeMember(name, field.Name));
            if (json is null) continue;
            throw new ConnectorException(
                $"{name} is inside the JSON field {json.Name}, which is not flattened: pick all of it, or mask the member by its own name");
        }
    }

    private static DataType Renamed(DataType type, IEnumerable<DataField> fields, FieldRules rules)
    {
        DataField[] renamed = [.. fields.Select(field => field with { Name = rules.Renamed(field.Name) })];
        return renamed.CountBy(field => field.Name).FirstOrDefault(same => same.Value > 1).Key is { } clash
            ? throw new ConnectorException($"two fields of {type.Name} would have the name {clash}: change the setting rename or flatten")
            : type with { Fields = renamed };
    }

    /// <param name="Origin">The top-level field that it comes from.</param>
    private sealed record Output(DataField Field, string Origin, Func<object?, object?> Read)
    {
        public bool ListsUnchanged => Field is { Name: RowChange.UnchangedField, Type.Kind: DataKind.Array };
    }
}
