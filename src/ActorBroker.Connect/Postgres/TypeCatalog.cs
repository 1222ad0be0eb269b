using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Postgres;

/// <summary>Resolves domains, arrays and composite types. Results are cached, so create a new instance to see catalog changes.</summary>
internal sealed class TypeCatalog(Database database, SourceSettings settings)
{
    private const int MoneyDigits = 19;
    private const string Attributes = """
        SELECT attname, attnum, atttypid, atttypmod, attndims, attisdropped FROM pg_attribute
        WHERE attrelid = $1 AND attnum > 0 ORDER BY attnum
        """;

    private readonly Dictionary<(uint Id, int Modifier, int Dimensions), ColumnType> _types = [];

    public async Task<SourceTable> ResolveAsync(SourceTable table, CancellationToken ct)
    {
        List<SourceColumn> columns = [];
        foreach (var column in table.Columns)
        {
            var isText = settings.IsText(table, column.Name);
            columns.Add(column with { Type = isText ? ColumnType.Text : await FindAsync(column.TypeId, column.Modifier, column.Rank, ct) });
        }

        return table with { Columns = [.. columns] };
    }

    private async Task<ColumnType> FindAsync(uint id, int modifier, int dimensions, CancellationToken ct)
    {
        if (_types.TryGetValue((id, modifier, dimensions), out var type)) return type;
        type = BuiltInTypes.Find(id, modifier, settings.Format is SchemaFormat.Avro or SchemaFormat.Protobuf);
        return _types[(id, modifier, dimensions)] =
            type is null ? await ReadAsync(id, modifier, dimensions, ct) : type with { BaseId = id };
    }

    private async Task<ColumnType> ReadAsync(uint id, int modifier, int dimensions, CancellationToken ct)
    {
        var found = await database.QueryAsync("""
            SELECT CASE WHEN typtype = 'b' THEN proname::text ELSE typtype::text END, greatest(typbasetype, typelem, typrelid),
                   typtypmod, typndims, typdelim, nspname || '.' || typname, scale(0::money::numeric)
            FROM pg_type t JOIN pg_proc p ON p.oid = typoutput JOIN pg_namespace n ON n.oid = typnamespace WHERE t.oid = $1
            """, ct, $"{id}");

        // An old change can have a type that was dropped since.
        if (found is not [[var kind, var inner, var baseModifier, var baseDimensions, [var delimiter], { } name, var moneyScale]])
        {
            return ColumnType.Text;
        }

        if (kind == "d") return await FindAsync(IdOf(inner), NumberOf(baseModifier), NumberOf(baseDimensions), ct);
        if (!settings.IsTyped) return settings.Masked is [] ? ColumnType.Text : await TextOfAsync(kind, IdOf(inner), ct);
        return kind switch
        {
            "c" => await CompositeAsync(name, IdOf(inner), ct),
            "array_out" => ArrayOf(await FindAsync(IdOf(inner), modifier, 0, ct), Math.Max(1, dimensions), delimiter),
            "cash_out" => MoneyOf(NumberOf(moneyScale)),
            "hstore_out" => ColumnType.Of(DataKind.Json, CompoundText.Hstore) with { Conversion = ConversionSql.Hstore },
            _ => ColumnType.Text,
        };
    }

    /// <summary>A text, which knows its <see cref="ColumnType.MaskedAttribute"/>.</summary>
    private async Task<ColumnType> TextOfAsync(string? kind, uint inner, CancellationToken ct)
    {
        var masked = kind == "array_out" ? (await FindAsync(inner, -1, 0, ct)).MaskedAttribute : null;
        foreach (var row in kind == "c" ? await database.QueryAsync(Attributes, ct, $"{inner}") : [])
        {
            if (row[5] != "f") continue;
            masked ??= settings.Masked.Contains(row[0]!) ? row[0] : (await FindAsync(IdOf(row[2]), -1, 0, ct)).MaskedAttribute;
        }

        return ColumnType.Text with { MaskedAttribute = masked };
    }

    private static ColumnType MoneyOf(int scale) =>
        new(DataType.Decimal(MoneyDigits, scale).OrNull(), text => CompoundText.Money(text, scale)) { Conversion = ConversionSql.Money };

    private static ColumnType ArrayOf(ColumnType item, int dimensions, char delimiter) => new(
        Enumerable.Range(0, dimensions).Aggregate(item.Data, (inner, _) => DataType.Array(inner).OrNull()),
        text => CompoundText.Array(text, dimensions, delimiter, item.Parse))
    {
        HasComposite = item.HasComposite,
        Conversion = value => ConversionSql.Array(value, item, dimensions),
    };

    private async Task<ColumnType> CompositeAsync(string name, uint relation, CancellationToken ct)
    {
        var rows = await database.QueryAsync(Attributes, ct, $"{relation}");
        List<(DataField Field, ColumnType Type)> parts = [];
        foreach (var row in rows.Where(row => row[5] == "f"))
        {
            var type = await FindAsync(IdOf(row[2]), NumberOf(row[3]), NumberOf(row[4]), ct);
            parts.Add((new(row[0]!, type.Data, NumberOf(row[1])), type));
        }

        var data = DataType.Row(name, parts.Select(part => part.Field)).OrNull();
        return parts.Count == 0 ? ColumnType.Text
            : new(data, Parse) { HasComposite = true, Conversion = value => ConversionSql.Composite(value, parts) };

        // An old change lacks the attributes that were added since, or has those that were dropped since.
        object?[] Parse(string text)
        {
            var texts = CompoundText.Attributes(text);
            var isByNumber = texts.Count == rows.Count || (texts.Count < rows.Count && parts.Count == rows.Count);
            if (!isByNumber && texts.Count != parts.Count) throw new FormatException($"the type {name} was altered");
            return [.. parts.Select((part, at) =>
                texts.ElementAtOrDefault(isByNumber ? part.Field.Number - 1 : at) is { } value ? part.Type.Parse(value) : null)];
        }
    }
}
