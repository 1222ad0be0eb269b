using System.IO.Enumeration;
using System.Text;

namespace ActorBroker.Connect.Postgres;

/// <summary>A table name as in SQL, in which <c>*</c> outside double quotes is a wildcard. The default schema is public.</summary>
internal sealed class TablePattern
{
    private readonly string _expression;

    public TablePattern(string text)
    {
        var (expression, isQuoted, hasSchema) = (new StringBuilder(), false, false);
        for (var at = 0; at < text.Length; at++)
        {
            switch (text[at])
            {
                case '"':
                    isQuoted = !isQuoted;
                    if (isQuoted && at > 0 && text[at - 1] == '"') expression.Append("\\\"");
                    break;
                case '*' when !isQuoted:
                    HasWildcard = true;
                    expression.Append('*');
                    break;
                case '.' when !isQuoted:
                    hasSchema = true;
                    expression.Append('\0');
                    break;
                case var letter:
                    expression.Append('\\').Append(isQuoted || !char.IsAscii(letter) ? letter : char.ToLowerInvariant(letter));
                    break;
            }
        }

        // The leading \0 keeps a wildcard from coming first: MatchesSimpleExpression ignores escapes in an expression that starts with its
        // only wildcard.
        _expression = hasSchema ? $"\0{expression}" : $"\0public\0{expression}";
    }

    public bool HasWildcard { get; }

    /// <param name="name">Schema and table, either of which may contain dots.</param>
    public bool Matches(string name) =>
        Enumerable.Range(0, name.Length).Any(at => name[at] == '.' && Matches(name[..at], name[(at + 1)..]));

    public bool Matches(string schema, string table) =>
        FileSystemName.MatchesSimpleExpression(_expression, $"\0{schema}\0{table}", ignoreCase: false);
}
