using System.Text;
using ActorBroker.Connect.MySql.Binlog;
using static ActorBroker.Connect.MySql.MySqlDatabase;

namespace ActorBroker.Connect.MySql;

/// <summary>Finds the character set of a collation.</summary>
/// <remarks>The server's legacy character sets differ from the code pages of the same names. So the server converts each character once,
/// and changes get the same text as the rows of a snapshot.</remarks>
internal sealed class CharsetCatalog(MySqlDatabase database)
{
    private readonly Dictionary<int, Charset> _collations = new() { [0] = Charset.Utf8, [BinlogColumn.BinaryCollation] = Charset.Utf8 };
    private readonly Dictionary<string, Charset> _charsets = [];

    public async ValueTask<string> TextOfAsync(QueryEvent query, CancellationToken ct) =>
        (Ascii.IsValid(query.Text) ? Charset.Utf8 : await FindAsync(query.Collation, ct)).Decode(query.Text);

    public async ValueTask<Charset> FindAsync(int collation, CancellationToken ct)
    {
        if (_collations.TryGetValue(collation, out var known)) return known;

        // MariaDB lists the IDs of collations that several character sets share in another table.
        const string Sql = "SELECT CHARACTER_SET_NAME, MAXLEN FROM information_schema.CHARACTER_SETS WHERE CHARACTER_SET_NAME IN "
            + "(SELECT CHARACTER_SET_NAME FROM information_schema.";
        var found = await database.QueryAsync($"{Sql}COLLATIONS WHERE ID = ?)", ct, collation);
        if (found is []) found = await database.QueryAsync($"{Sql}COLLATION_CHARACTER_SET_APPLICABILITY WHERE ID = ?)", ct, collation);
        if (found is not [[{ } name, var bytes]]) throw new ConnectorException($"the server does not know the collation {collation}");
        if (!_charsets.TryGetValue(name, out var charset)) _charsets[name] = charset = await ReadAsync(name, NumberOf(bytes), ct);
        return _collations[collation] = charset;
    }

    private async Task<Charset> ReadAsync(string name, long bytesMax, CancellationToken ct)
    {
        var encoding = name switch
        {
            "utf8" or "utf8mb3" or "utf8mb4" => Encoding.UTF8,
            "ucs2" or "utf16" => Encoding.BigEndianUnicode,
            "utf16le" => Encoding.Unicode,
            "utf32" => new UTF32Encoding(bigEndian: true, byteOrderMark: false),
            "gb18030" => CodePagesEncodingProvider.Instance.GetEncoding(name),
            _ => null,
        };
        if (encoding is not null) return new(encoding);

        // The only characters of three bytes are those of EUC-JP, which begin with 0x8F.
        var bytes = $"({string.Join(" UNION ALL ", Enumerable.Range(0, 256).Select(value => $"SELECT {value} AS n"))})";
        var pairs = $"FROM {bytes} a, {bytes} b WHERE a.n > 127";
        string[] codes = [$"SELECT n FROM {bytes} a", $"SELECT a.n * 256 + b.n {pairs}", $"SELECT {0x8F0000} + a.n * 256 + b.n {pairs}"];
        var character = $"CHAR(n USING {Quote(name)})";
        var rows = await database.QueryAsync($"""
            SELECT n, CONVERT({character} USING utf8mb4), CHAR_LENGTH({character}) = 1 AND HEX({character}) = HEX(CHAR(n))
            FROM ({string.Join(" UNION ALL ", codes.Take((int)bytesMax))}) codes
            """, ct);

        // Not a WHERE clause, which MySQL pushes into the union without the character set.
        return new(rows.Where(row => row is [_, [_, ..], "1"]).ToDictionary(row => NumberOf(row[0]), row => row[1]!));
    }
}
