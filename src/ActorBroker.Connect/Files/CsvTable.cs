using System.Text.Json.Nodes;
using Sylvan.Data.Csv;

namespace ActorBroker.Connect.Files;

/// <summary>Makes rows of the lines of one CSV file. Each is parsed alone, so that a bad one spoils no other.</summary>
internal sealed class CsvTable(char separator)
{
    private readonly CsvDataReaderOptions _options = new() { HasHeaders = false, Delimiter = separator, Comment = '\0' };    // a row may begin with #
    private readonly List<string> _columns = [];
    private char[] _buffer = new char[4096];

    /// <summary>The most frequent one outside of quotes in the first line.</summary>
    public static char GuessSeparator(ReadOnlySpan<byte> bytes)
    {
        var (counts, isQuoted) = (new int[256], false);
        foreach (var letter in bytes)
        {
            isQuoted ^= letter == '"';
            if (isQuoted) continue;
            if (letter == '\n') break;
            counts[letter]++;
        }

        return ",;\t|".MaxBy(letter => counts[letter]);
    }

    /// <summary>The first line feed outside of quotes, or −1: positions count bytes, which the parser does not.</summary>
    public int EndOfRow(ReadOnlySpan<byte> bytes)
    {
        var (isQuoted, mayQuote) = (false, true);
        for (var at = 0; at < bytes.Length; at++)
        {
            if (bytes[at] == '"' && mayQuote) isQuoted = !isQuoted;
            else if (!isQuoted && bytes[at] == '\n') return at;
            else if (!isQuoted) mayQuote = bytes[at] == separator;
        }

        return -1;
    }

    /// <summary>A column without a name, or with that of an earlier one, gets its number.</summary>
    public void NameColumns(IEnumerable<string> names)
    {
        foreach (var name in names.Select(name => name.Trim()))
        {
            var unique = name.Length > 0 ? name : $"column_{_columns.Count + 1}";
            while (_columns.Contains(unique)) unique += $"_{_columns.Count + 1}";
            _columns.Add(unique);
        }
    }

    public JsonObject? RowOf(string line, out string problem)
    {
        var fields = FieldsOf(line);
        problem = fields is null ? "it is not a valid CSV row: a quote or a line break is out of place"
            : fields.Length != _columns.Count ? $"it has {fields.Length} fields, and there are {_columns.Count} columns" : "";
        return problem.Length > 0 ? null : new JsonObject(_columns.Zip(fields!, (name, text) => KeyValuePair.Create(name, (JsonNode?)text)));
    }

    public string[]? FieldsOf(string line)
    {
        if (_buffer.Length < 2 * line.Length) _buffer = new char[4 * line.Length];
        try
        {
            using var reader = CsvDataReader.Create(new StringReader(line + "\n"), _buffer, _options);
            if (!reader.Read()) return null;
            string[] fields = [.. Enumerable.Range(0, reader.RowFieldCount).Select(reader.GetString)];
            return reader.Read() ? null : fields;
        }
        catch (CsvFormatException)
        {
            return null;
        }
    }
}
