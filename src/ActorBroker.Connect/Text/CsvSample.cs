using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Text;

/// <summary>A row near the start of a CSV file.</summary>
/// <param name="Number">From 1, counting empty rows.</param>
/// <param name="End">Where the next row begins, in bytes.</param>
/// <param name="Fields">Empty if the row is not valid CSV.</param>
internal sealed record SampleRow(int Number, int End, string Text, string[] Fields, bool IsDecodable)
{
    public int NonEmptyCount { get; } = Fields.Count(field => !string.IsNullOrWhiteSpace(field));

    public bool IsEmpty => NonEmptyCount == 0 && Fields.Length > 0;

    /// <summary>Whether a field is a number, a date or a time, which column names rarely are.</summary>
    public bool HasValues => Fields.Any(each => each.Any(char.IsAsciiDigit) && !each.Any(char.IsLetter));
}

/// <summary>The first rows of a CSV file as one separator splits them, to find the right separator and the header.</summary>
/// <remarks>Methods throw <see cref="FormatException"/> where a guess could silently lose or garble rows.</remarks>
internal sealed class CsvSample
{
    private readonly TextOptions _options;

    /// <summary>The most common number of fields among the rows that have the separator.</summary>
    private readonly int _width;

    public CsvSample(CsvTable table, IEnumerable<SampleRow> rows, TextOptions options)
    {
        (Table, _options) = (table, options);
        Rows = [.. rows.Where(row => !row.IsEmpty && CsvTable.HintOf(row.Text) is null && row.Number >= (options.HeaderRow ?? 1))];
        var widths = Rows.Where(row => row.Fields.Length > 1).CountBy(row => row.Fields.Length);
        (_width, var count) = widths.OrderByDescending(each => each.Value).FirstOrDefault();
        if (options.Columns.Count > 0 || (options.HeaderRow is not null && Rows.Length > 0))
        {
            _width = options.Columns.Count > 0 ? options.Columns.Count : Rows[0].Fields.Length;
            Score = _width > 1 ? Rows.Count(HasWidth) : 0;
        }
        else if (Rows is [{ Fields.Length: > 1 } first, ..])
        {
            // A separator in the first row counts double, unless it is the punctuation of a title or name.
            Score = count * (CsvTable.IsSpaced(first.Fields) || first.Text.StartsWith('#') ? 1 : 2);
        }
        else if (count > 1 && 2 * count > Rows.SkipWhile(row => !HasWidth(row)).Count())
        {
            Score = count;
        }
    }

    public CsvTable Table { get; }

    /// <summary>The rows that are not empty.</summary>
    public SampleRow[] Rows { get; }

    /// <summary>How well the separator explains the rows; 0 if they are a single column.</summary>
    private int Score { get; }

    /// <summary>Orders the candidate separators. With equal scores, a tab wins, and then a separator that no space follows, because prose
    /// rarely has tabs, and its commas and semicolons mostly come before a space.</summary>
    private (int, bool, bool, int) Rank => Score == 0 ? default
        : (Score, Table.Separator == '\t', !CsvTable.IsSpaced(Rows.First(HasWidth).Fields), _width);

    public static CsvSample Best(IEnumerable<CsvSample> samples)
    {
        var ranked = samples.OrderByDescending(sample => sample.Rank).ToArray();
        return ranked is [{ Score: > 0 } best, var next, ..] && best.Rank == next.Rank
            ? throw new FormatException(
                $"may be separated by '{best.Table.Separator}' or by '{next.Table.Separator}': choose with {best._options.Prefix}separator")
            : ranked[0];
    }

    /// <summary>Rows above the header are skipped only if something shows that they are a title or comments.</summary>
    public SampleRow FindHeader()
    {
        var first = Rows[0];
        if (_options.HeaderRow is not null || Score == 0 || first.Fields.Length == 0) return first;

        // The header's first field may be empty, because an exported row index column has no name.
        var full = Rows.Where(HasWidth).Max(row => row.NonEmptyCount);
        var at = Array.FindIndex(Rows, row => HasWidth(row) && row.NonEmptyCount + (row.Fields[0].Length == 0 ? 1 : 0) >= full);

        // The punctuation of a title or comment can give it as many fields as the table has.
        if (at == 0 && LooksLikeHeader(1) && (Rows[1].Number > first.Number + 1 || first.Text.StartsWith("# ", StringComparison.Ordinal)))
        {
            at = 1;
        }

        var (candidate, above) = (Rows[at], Rows[..at]);
        if (above.All(row => row.Text.StartsWith('#') && !HasWidth(row))) return candidate;

        var followsGap = candidate.Number > above[^1].Number + 1;
        var isShownByValues = LooksLikeHeader(at);
        if (above.All(row => 2 * row.NonEmptyCount <= full))
        {
            if (followsGap || isShownByValues) return candidate;
            if (HasWidth(first) && candidate.HasValues && at == 1) return first;
        }
        else if (followsGap && !candidate.HasValues)
        {
            if (isShownByValues || above.All(row => row.Fields.Length < full)) return candidate;
        }
        else if (2 * first.NonEmptyCount > full && !isShownByValues)
        {
            return first;
        }

        throw new FormatException(
            $"begins with {TypeMismatch.Excerpt(first.Text)}, which may be its header or a title: " +
            $"give the header's row, such as {first.Number} or {candidate.Number}, with {_options.Prefix}header-row");
    }

    /// <summary>Whether a row has only names, and the next rows have numbers or dates.</summary>
    private bool LooksLikeHeader(int at) => Rows.Skip(at + 1).Where(HasWidth).Take(3).ToArray() is [_, ..] below
        && HasWidth(Rows[at]) && !Rows[at].HasValues && below.All(row => row.HasValues);

    private bool HasWidth(SampleRow row) => row.Fields.Length == _width;
}
