using System.Text;

namespace ActorBroker.Connect.MySql;

/// <param name="Text">A word, a name or string without its quotes, or one other character.</param>
internal readonly record struct SqlToken(string Text, bool IsQuoted)
{
    public bool Is(string word) => !IsQuoted && word.Equals(Text, StringComparison.OrdinalIgnoreCase);
}

/// <summary>A cursor in the tokens of a statement that the server has accepted.</summary>
internal sealed class SqlTokens(List<SqlToken> tokens, string database)
{
    private const long AnsiQuotes = 1 << 2, NoBackslashEscapes = 1 << 20;
    private int _at;

    public bool IsAtEnd => _at >= tokens.Count;

    /// <summary>The default database, and every name before a dot.</summary>
    public IEnumerable<string> Qualifiers =>
        tokens.Zip(tokens.Skip(1)).Where(pair => pair.Second.Is(".")).Select(pair => pair.First.Text).Prepend(database);

    private SqlToken Current => IsAtEnd ? new("", IsQuoted: true) : tokens[_at];

    /// <param name="database">The database of tables that are named without one.</param>
    public static SqlTokens Of(string sql, long sqlMode, string database)
    {
        List<SqlToken> tokens = [];
        for (var at = 0; at < sql.Length;)
        {
            var (rest, start) = (sql.AsMemory(at), at);
            switch (rest.Span)
            {
                // The server runs the content of these comments. It logs those that were for a later version as plain comments.
                case ['/', '*', '!', ..] or ['/', '*', 'M', '!', ..]:
                    for (at = sql.IndexOf('!', at) + 1; at < sql.Length && char.IsAsciiDigit(sql[at]);) at++;
                    break;
                case ['/', '*', ..]:
                    at = After("*/", at + 2);
                    break;
                case ['*', '/', ..]:
                    at += 2;
                    break;
                case ['#', ..] or ['-', '-', <= ' ', ..]:
                    at = After("\n", at);
                    break;
                case ['`' or '\'' or '"', ..]:
                    var isName = sql[at] == '`' || (sql[at] == '"' && (sqlMode & AnsiQuotes) != 0);
                    tokens.Add(new(Unquote(sql, ref at, hasEscapes: !isName && (sqlMode & NoBackslashEscapes) == 0), IsQuoted: true));
                    break;
                case [<= ' ' or ';', ..]:
                    at++;
                    break;
                default:
                    for (at++; at < sql.Length && IsInWord(sql[start]) && IsInWord(sql[at]);) at++;
                    tokens.Add(new(sql[start..at], IsQuoted: false));
                    break;
            }
        }

        return new(tokens, database);

        int After(string end, int from) =>
            sql.IndexOf(end, from, StringComparison.Ordinal) is >= 0 and var at ? at + end.Length : sql.Length;

        static bool IsInWord(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '$' or > '\x7F';
    }

    /// <summary>Skips a sequence of words if it is next.</summary>
    public bool Take(params ReadOnlySpan<string> words)
    {
        for (var i = 0; i < words.Length; i++)
        {
            if (_at + i >= tokens.Count || !tokens[_at + i].Is(words[i])) return false;
        }

        _at += words.Length;
        return true;
    }

    /// <summary>Skips one of the words if it is next.</summary>
    public bool TakeAny(params ReadOnlySpan<string> words)
    {
        foreach (var word in words)
        {
            if (Take(word)) return true;
        }

        return false;
    }

    /// <summary>Skips up to and including a word.</summary>
    public bool TakeThrough(string word)
    {
        var found = IsAtEnd ? -1 : tokens.FindIndex(_at, token => token.Is(word));
        if (found >= 0) _at = found + 1;
        return found >= 0;
    }

    /// <summary>Whether a sequence of words is anywhere in the statement.</summary>
    public bool Has(params string[] words) =>
        Enumerable.Range(0, tokens.Count).Any(at => new SqlTokens(tokens, database) { _at = at }.Take(words));

    /// <returns>Null unless the statement has the sequence of words.</returns>
    public string? NameAfter(params string[] words) => Enumerable.Range(0, tokens.Count)
        .Select(at => new SqlTokens(tokens, database) { _at = at }).FirstOrDefault(rest => rest.Take(words))?.Name();

    /// <summary>Whether any name in the statement can be that of a table.</summary>
    public bool Names(TableName table) =>
        Enumerable.Range(0, tokens.Count).Any(at => new SqlTokens(tokens, database) { _at = at }.Table() == table);

    /// <summary>Another cursor at the same token.</summary>
    public SqlTokens Copy() => new(tokens, database) { _at = _at };

    /// <summary>The tokens from the cursor on, with nothing between their parentheses.</summary>
    public SqlTokens RestOutsideParentheses()
    {
        var (rest, depth) = (new List<SqlToken>(), 0);
        foreach (var token in tokens.Skip(_at))
        {
            if (depth == 0) rest.Add(token);
            depth = Math.Max(0, depth + (token.Is("(") ? 1 : token.Is(")") ? -1 : 0));
        }

        return new(rest, database);
    }

    public string Name()
    {
        var name = Current.Text;
        _at++;
        return name;
    }

    /// <summary>Reads a column's name, which MariaDB lets its table qualify.</summary>
    public string Column()
    {
        var name = Name();
        while (Take(".")) name = Name();
        return name;
    }

    public TableName Table()
    {
        Take(".");
        var name = Name();
        return Take(".") ? new(name, Name()) : new(database, name);
    }

    /// <summary>Splits the rest at the commas outside parentheses. It ends at a parenthesis that it has not opened.</summary>
    public List<SqlTokens> Clauses()
    {
        List<List<SqlToken>> clauses = [[]];
        for (var depth = 0; !IsAtEnd; _at++)
        {
            depth += Current.Is("(") ? 1 : Current.Is(")") ? -1 : 0;
            if (depth < 0) break;
            if (depth == 0 && Current.Is(",")) clauses.Add([]);
            else clauses[^1].Add(Current);
        }

        return clauses.ConvertAll(clause => new SqlTokens(clause, database));
    }

    private static string Unquote(string sql, ref int at, bool hasEscapes)
    {
        var (text, quote) = (new StringBuilder(), sql[at]);
        for (at++; at < sql.Length; at++)
        {
            var isEscape = at + 1 < sql.Length && (sql[at] == quote ? sql[at + 1] == quote : hasEscapes && sql[at] == '\\');
            if (!isEscape && sql[at] == quote) break;
            text.Append(sql[isEscape ? ++at : at]);
        }

        at++;
        return text.ToString();
    }
}
