namespace ActorBroker.Connect.MySql;

internal enum KeyAction
{
    None,
    Cascade,
    SetNull,
}

/// <summary>A foreign key through which the server changes a table's rows.</summary>
internal sealed record ForeignKey(string[] Columns, TableName Parent, string[] ParentColumns, KeyAction OnDelete, KeyAction OnUpdate)
{
    /// <summary>The catalog's own tables show constraints only to accounts that may do more than read.</summary>
    /// <param name="shown">The result of <c>SHOW CREATE TABLE</c>, which has a line for each constraint.</param>
    public static ForeignKey[] AllIn(string shown, string database) =>
    [
        .. from line in shown.Split("\n  ")
           where line.StartsWith("CONSTRAINT ", StringComparison.Ordinal)
           let key = Parse(SqlTokens.Of(line, sqlMode: 0, database))
           where key is not (null or { OnDelete: KeyAction.None, OnUpdate: KeyAction.None })
           select key,
    ];

    private static ForeignKey? Parse(SqlTokens tokens)
    {
        if (!tokens.TakeThrough("FOREIGN") || !tokens.Take("KEY")) return null;
        var columns = Names();
        tokens.Take("REFERENCES");
        var (parent, parentColumns) = (tokens.Table(), Names());
        return new(columns, parent, parentColumns, ActionOn("DELETE"), ActionOn("UPDATE"));

        string[] Names()
        {
            tokens.Take("(");
            string[] names = [.. tokens.Clauses().Select(each => each.Name())];
            tokens.Take(")");
            return names;
        }

        KeyAction ActionOn(string change)
        {
            if (tokens.Has("ON", change, "CASCADE")) return KeyAction.Cascade;
            return tokens.Has("ON", change, "SET", "NULL") ? KeyAction.SetNull : KeyAction.None;
        }
    }
}
