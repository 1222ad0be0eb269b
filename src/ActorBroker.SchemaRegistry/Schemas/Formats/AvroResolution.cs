using Avro;
using Kind = Avro.Schema.Type;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>"Schema Resolution" of Avro's specification, without recursion: named types can be chained without limit.</summary>
/// <param name="aliases">The aliases of the reader's types, as full names.</param>
internal sealed class AvroResolution(IReadOnlySet<(string Name, string Alias)> aliases, ComparisonBudget effort)
{
    private readonly Queue<(Schema Reader, Schema Writer, Field? Place)> _pairsToCompare = [];
    private readonly HashSet<(string, string)> _seen = [];

    public string? FindProblem(Schema reader, Schema writer)
    {
        _pairsToCompare.Enqueue((reader, writer, null));
        while (_pairsToCompare.TryDequeue(out var pair))
        {
            foreach (var written in BranchesOf(pair.Writer))
            {
                var branches = BranchesOf(pair.Reader);
                effort.Spend(1 + branches.Count);
                var read = branches.Where(branch => Matches(branch, written)).MaxBy(branch => branch.Fullname == written.Fullname);
                var problem = read is null
                    ? $"{written.Fullname} is not read as {string.Join(" or ", branches.Select(branch => branch.Fullname))}"
                    : Compare(read, written, pair.Place);
                if (problem is not null) return pair.Place is null ? problem : $"in field {pair.Place.Name}, {problem}";
            }
        }

        return null;
    }

    private static IList<Schema> BranchesOf(Schema schema) => schema is UnionSchema union ? union.Schemas : [schema];

    private bool Matches(Schema reader, Schema writer) => reader.Tag == writer.Tag
        ? reader is not NamedSchema || reader.Name == writer.Name || aliases.Contains((reader.Fullname, writer.Fullname))
        : (writer.Tag, reader.Tag) is (Kind.Int, Kind.Long) or (Kind.Int or Kind.Long, Kind.Float)
            or (Kind.Int or Kind.Long or Kind.Float, Kind.Double)
            or (Kind.String, Kind.Bytes) or (Kind.Bytes, Kind.String);

    private string? Compare(Schema reader, Schema writer, Field? place)
    {
        if (reader is NamedSchema && !_seen.Add((reader.Fullname, writer.Fullname))) return null;
        switch (reader, writer)
        {
            case (ArraySchema read, ArraySchema written):
                _pairsToCompare.Enqueue((read.ItemSchema, written.ItemSchema, place));
                return null;
            case (MapSchema read, MapSchema written):
                _pairsToCompare.Enqueue((read.ValueSchema, written.ValueSchema, place));
                return null;
            case (FixedSchema read, FixedSchema written) when read.Size != written.Size:
                return $"{read.Name} has {read.Size} bytes, and {written.Size} are written";
            case (EnumSchema { Default: null } read, EnumSchema written):
                effort.Spend(written.Count);
                return written.Symbols.FirstOrDefault(symbol => !read.Contains(symbol)) is { } unknown
                    ? $"{read.Name} has neither the symbol {unknown} nor a default"
                    : null;
            case (RecordSchema read, RecordSchema written):
                return CompareFields(read, written);
            default:
                return null;
        }
    }

    private string? CompareFields(RecordSchema reader, RecordSchema writer)
    {
        foreach (var field in reader.Fields)
        {
            effort.Spend(1 + (field.Aliases?.Count ?? 0));
            if ((field.Aliases ?? []).Prepend(field.Name).FirstOrDefault(writer.Contains) is { } name)
            {
                _pairsToCompare.Enqueue((field.Schema, writer[name].Schema, field));
            }
            else if (field.DefaultValue is null) return $"field {field.Name} of {reader.Name} is not written, and has no default";
        }

        return null;
    }
}
