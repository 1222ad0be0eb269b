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
        rules.RefuseMaskedKey(name => type.IndexOf(name) >= 0);
        return new(Renamed(type, type.Fields, rules), value => value);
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
        var all = type.Fields.SelectMany((field, at) => Expand(new(field, field.Name, row => Item(row, at)), rules)).ToList();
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

    private static IEnumerable<Output> Expand(Output output, FieldRules rules)
    {
        var (field, origin, read) = output;
        if (rules.Match(field.Name))
        {
            var text = field with { Type = DataType.Of(DataKind.String).OrNull(field.Type.IsNullable) };
            return [new(text, origin, row => read(row) is null ? null : FieldRules.MaskText)];
        }

        return !rules.Flattens || field.Type.Kind != DataKind.Row ? [output] : field.Type.Fields.SelectMany((inner, at) =>
        {
            var name = $"{field.Name}_{inner.Name}";
            var flat = new DataField(name, inner.Type.OrNull(inner.Type.IsNullable || field.Type.IsNullable), NumberOf(name));
            return Expand(new(flat, origin, row => Item(read(row), at)), rules);
        });
    }

    /// <summary>A JSON field has no fixed members and stays whole, so a mask for one of them would have no effect.</summary>
    private static void RefuseNamesInsideJson(List<Output> outputs, FieldRules rules)
    {
        foreach (var name in rules.Masked.Concat(rules.Picked).Except(outputs.Select(output => output.Field.Name)))
        {
            var json = outputs.Select(output => output.Field)
                .FirstOrDefault(field => field.Type.Kind == DataKind.Json && name.StartsWith($"{field.Name}_", StringComparison.Ordinal));
            if (json is null) continue;
            throw new ConnectorException($"{name} is inside the JSON field {json.Name}, which is not flattened: mask or pick all of it");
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
