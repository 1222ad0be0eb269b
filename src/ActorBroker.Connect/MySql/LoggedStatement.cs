namespace ActorBroker.Connect.MySql;

/// <param name="From">Null for a column that is added.</param>
/// <param name="To">Null for a column that is dropped.</param>
/// <param name="Type">The first word of its new type, in lower case; null if the type stays.</param>
internal sealed record ColumnEdit(string? From, string? To, string? Type = null)
{
    /// <summary>Null if the statement has none, or one that may compute values.</summary>
    public ColumnDeclaration? Declaration { get; init; }

    /// <param name="clause">At the column's type.</param>
    public static ColumnEdit Declared(string? from, string to, SqlTokens clause)
    {
        var type = clause.Name().ToLowerInvariant();
        return new(from, to, type) { Declaration = ColumnDeclaration.Parse(type, clause) };
    }
}

/// <summary>What a statement does to a table, besides its <see cref="ColumnEdit"/>s.</summary>
[Flags]
internal enum TableEffects
{
    None = 0,

    /// <summary>It is dropped or renamed, or another table gets its name.</summary>
    Replaced = 1,
    Truncated = 2,

    /// <summary>Rows or their keys may have changed in any way.</summary>
    Rewritten = 4,
    LostPartition = 8,

    /// <summary>A unique key may have been added. A table without a primary key is identified by one.</summary>
    ChangedIndexes = 16,

    /// <summary>It gets a foreign key that changes its rows.</summary>
    AddedCascade = 32,

    /// <summary>An index or a constraint is dropped, which may be such a unique key.</summary>
    DroppedIndex = 64,
    TruncatedPartition = 128,
}

internal sealed record TableEdit(TableName Table, TableEffects Effects)
{
    public List<ColumnEdit> Columns { get; init; } = [];

    /// <summary>Those that are dropped or truncated.</summary>
    public List<string> Partitions { get; init; } = [];

    /// <summary>New <c>RANGE</c> and <c>LIST</c> partitions, which have no rows.</summary>
    public List<string> AddedPartitions { get; init; } = [];

    /// <summary>Whether rows may have moved to other partitions.</summary>
    public bool MovesRows { get; init; }

    /// <summary>Whether the table may get another default character set.</summary>
    public bool ChangesCharset { get; init; }

    /// <summary>Whether a clause sets a column's default, which MariaDB also gives the rows of a column that the statement adds.</summary>
    public bool SetsDefault { get; init; }
}

/// <summary>The effects on tables of a statement in the binlog.</summary>
/// <remarks>Table maps give the names and types of columns, so this parser needs only what they lack: which column a name belonged to
/// before, and the changes of rows that have no row events.</remarks>
internal sealed class LoggedStatement
{
    private const long StrictModes = (1 << 21) | (1 << 22);
    private readonly SqlTokens _tokens;

    /// <summary>The tables that it may rebuild with the same rows and columns.</summary>
    private readonly List<TableName> _rebuilt = [];
    private bool _onlyCreates;

    public LoggedStatement(string sql, long sqlMode, string database)
    {
        (_tokens, IsStrict) = (SqlTokens.Of(sql, sqlMode, database), (sqlMode & StrictModes) != 0 && !HasOwnMode());
        while (_tokens.Take("SET", "STATEMENT")) _tokens.TakeThrough("FOR");
        if (_tokens.Take("ALTER")) Alter();
        else if (_tokens.Take("CREATE")) Create();
        else if (_tokens.Take("DROP")) Drop();
        else if (_tokens.Take("RENAME")) Rename();
        else if (_tokens.Take("TRUNCATE")) Truncate();
        else if (_tokens.TakeAny("OPTIMIZE", "REPAIR")) Rebuild();
        else if (!_tokens.IsAtEnd && !_tokens.TakeAny(WithoutRows)) Write();

        bool HasOwnMode() => sql.Contains("sql_mode", StringComparison.OrdinalIgnoreCase);
    }

    public List<TableEdit> Edits { get; } = [];

    /// <summary>In their order, and after the edits of columns. A dropped table has no new name.</summary>
    public List<(TableName From, TableName? To)> Renames { get; } = [];

    public string? DroppedDatabase { get; private set; }

    public TableName? Created { get; private set; }

    /// <summary>The table whose rows were exchanged for those of a partition.</summary>
    public TableName? Exchanged { get; private set; }

    /// <summary>Whether it ran in an SQL mode in which it fails instead of adjusting values.</summary>
    public bool IsStrict { get; }

    public bool OnlyRebuilds => _rebuilt is not [] && Edits is [];

    /// <summary>Whether it may have changed rows, which the binlog then lacks.</summary>
    public bool WritesRows { get; private set; }

    /// <summary>The one table that such a statement names as its target, if that is plain to see.</summary>
    public TableName? Target { get; private set; }

    /// <summary>The names that can be the databases of its tables, beginning with the default database.</summary>
    public IEnumerable<string> Databases => _tokens.Qualifiers;

    private static string[] WithoutRows =>
        ["GRANT", "REVOKE", "SET", "FLUSH", "ANALYZE", "INSTALL", "UNINSTALL", "SAVEPOINT", "RELEASE"];

    /// <summary>Whether it can renew the <c>CREATE_TIME</c> of an existing table, or remove that table.</summary>
    public bool Touches(string table, MySqlSettings settings) => !_onlyCreates && TableName.AllOf(table).Select(settings.Fold).Any(name =>
        DroppedDatabase is { } database ? settings.Fold(name with { Database = database }) == name
        : Edits.Select(edit => edit.Table).Concat(_rebuilt).Select(settings.Fold).Contains(name));

    private static TableEffects AddClause(SqlTokens clause, List<ColumnEdit> columns)
    {
        if (clause.Take("PRIMARY")) return TableEffects.Rewritten;
        if (clause.Take("CONSTRAINT")) return clause.TakeThrough("PRIMARY") ? TableEffects.Rewritten : UniqueIn(clause);
        if (clause.Take("UNIQUE")) return TableEffects.ChangedIndexes;
        if (clause.Take("SYSTEM", "VERSIONING")) return TableEffects.Rewritten;
        if (clause.TakeAny("INDEX", "KEY", "FULLTEXT", "SPATIAL", "FOREIGN", "CHECK", "PARTITION") || clause.Take("PERIOD", "FOR")
            || clause.Take("VECTOR", "INDEX") || clause.Take("VECTOR", "KEY"))
        {
            return TableEffects.None;
        }

        clause.Take("COLUMN");
        clause.Take("IF", "NOT", "EXISTS");
        if (clause.Take("(")) return clause.Clauses().Aggregate(TableEffects.None, (effects, each) => effects | AddClause(each, columns));
        columns.Add(ColumnEdit.Declared(null, clause.Column(), clause));
        return TableEffects.None;

        static TableEffects UniqueIn(SqlTokens clause) => clause.TakeThrough("UNIQUE") ? TableEffects.ChangedIndexes : TableEffects.None;
    }

    private static TableEffects DropClause(SqlTokens clause, List<ColumnEdit> columns)
    {
        if (clause.Take("PRIMARY") || clause.Take("SYSTEM", "VERSIONING")) return TableEffects.Rewritten;
        if (clause.Take("PARTITION")) return TableEffects.LostPartition;
        if (clause.TakeAny("INDEX", "KEY", "CONSTRAINT")) return DropIndex(clause);
        if (clause.TakeAny("FOREIGN", "CHECK") || clause.Take("PERIOD", "FOR")) return TableEffects.None;
        clause.Take("COLUMN");
        clause.Take("IF", "EXISTS");
        columns.Add(new(clause.Column(), null));
        return TableEffects.None;
    }

    private static TableEffects DropIndex(SqlTokens tokens)
    {
        tokens.Take("IF", "EXISTS");
        return tokens.Name().Equals("PRIMARY", StringComparison.OrdinalIgnoreCase) ? TableEffects.Rewritten : TableEffects.DroppedIndex;
    }

    private static void SkipWait(SqlTokens tokens)
    {
        if (tokens.Take("WAIT")) tokens.Name();
        tokens.Take("NOWAIT");
    }

    private void Alter()
    {
        _tokens.Take("ONLINE");

        // IGNORE deletes the rows that violate a new unique key.
        var effects = _tokens.Take("IGNORE") ? TableEffects.Rewritten : TableEffects.None;
        _tokens.Take("ONLINE");
        if (!_tokens.Take("TABLE")) return;
        _tokens.Take("IF", "EXISTS");
        var (table, columns) = (_tokens.Table(), new List<ColumnEdit>());
        SkipWait(_tokens);
        var (clauses, changesCharset) = (_tokens.Clauses(), false);
        var partitions = PartitionClauses.Of(clauses.ConvertAll(clause => clause.Copy()));
        foreach (var clause in clauses)
        {
            var count = columns.Count;
            effects |= AlterClause(clause, columns);
            changesCharset |= columns.Count == count && (clause.Has("CHARSET") || clause.Has("SET") || clause.Has("COLLATE"))
                && !clause.Has("SET", "DEFAULT") && !clause.Has("SET", "NULL");
        }

        if (Edits.FindLast(edit => edit.Effects == TableEffects.Replaced) is { } target) Renames.Add((table, target.Table));

        // The server refuses to narrow a range, but discards the rows whose values a new list lacks.
        if (_tokens.Has("REORGANIZE", "PARTITION") && _tokens.Has("VALUES", "IN")) effects |= TableEffects.LostPartition;
        if (_tokens.Has("ENGINE") && _tokens.Has("BLACKHOLE")) effects |= TableEffects.Rewritten;
        if (_tokens.Has("REFERENCES") && (_tokens.Has("CASCADE") || _tokens.Has("SET", "NULL"))) effects |= TableEffects.AddedCascade;
        Edits.Add(new(table, effects)
        {
            Columns = columns,
            Partitions = partitions.Removed,
            AddedPartitions = partitions.Added,
            MovesRows = partitions is { Removed: [], Added: [] } && (_tokens.Has("PARTITION") || _tokens.Has("PARTITIONING")),
            ChangesCharset = changesCharset,
            SetsDefault = _tokens.Has("SET", "DEFAULT"),
        });
    }

    private TableEffects AlterClause(SqlTokens clause, List<ColumnEdit> columns)
    {
        if (clause.Take("ADD")) return AddClause(clause, columns);
        if (clause.Take("DROP")) return DropClause(clause, columns);
        if (clause.Take("TRUNCATE")) return TableEffects.TruncatedPartition;
        if (clause.TakeAny("EXCHANGE", "CONVERT", "IMPORT", "DISCARD"))
        {
            if (clause.TakeThrough("TABLE")) Edits.Add(new(clause.Table(), TableEffects.Rewritten));
            if (clause.Has("EXCHANGE", "PARTITION")) Exchanged = Edits[^1].Table;
            return TableEffects.Rewritten;
        }

        var (changes, renames) = (clause.Take("CHANGE"), clause.Take("RENAME", "COLUMN"));
        if (changes || renames || clause.Take("MODIFY"))
        {
            clause.Take("COLUMN");
            clause.Take("IF", "EXISTS");
            var from = clause.Column();
            var to = changes || (renames && clause.Take("TO")) ? clause.Column() : from;
            columns.Add(renames ? new(from, to) : ColumnEdit.Declared(from, to, clause));
            return TableEffects.None;
        }

        if (!clause.Take("RENAME") || clause.TakeAny("INDEX", "KEY")) return TableEffects.None;
        clause.TakeAny("TO", "AS", "=");
        Edits.Add(new(clause.Table(), TableEffects.Replaced));
        return TableEffects.Replaced;
    }

    private void Create()
    {
        var replaces = _tokens.Take("OR", "REPLACE");
        if (_tokens.Take("TABLE"))
        {
            var mayExist = _tokens.Take("IF", "NOT", "EXISTS");
            Edits.Add(new(_tokens.Table(), mayExist ? TableEffects.None : TableEffects.Replaced));
            if (replaces) Renames.Add((Edits[0].Table, null));
            (_onlyCreates, Created) = (!replaces, Edits[0].Table);
        }
        else if (replaces && _tokens.TakeAny("DATABASE", "SCHEMA"))
        {
            DroppedDatabase = _tokens.Name();
        }
        else if (_tokens.Take("UNIQUE") && _tokens.TakeThrough("ON"))
        {
            Edits.Add(new(_tokens.Table(), TableEffects.ChangedIndexes));
        }
        else if (_tokens.TakeAny("INDEX", "FULLTEXT", "SPATIAL", "VECTOR") && _tokens.TakeThrough("ON"))
        {
            _rebuilt.Add(_tokens.Table());
        }
    }

    private void Rebuild()
    {
        if (_tokens.TakeAny("TABLE", "TABLES")) _rebuilt.AddRange(_tokens.Clauses().Select(clause => clause.Table()));
    }

    private void Drop()
    {
        if (_tokens.TakeAny("TABLE", "TABLES"))
        {
            _tokens.Take("IF", "EXISTS");
            Edits.AddRange(_tokens.Clauses().Select(clause => new TableEdit(clause.Table(), TableEffects.Replaced)));
            Renames.AddRange(Edits.Select(edit => (edit.Table, (TableName?)null)));
        }
        else if (_tokens.TakeAny("DATABASE", "SCHEMA"))
        {
            _tokens.Take("IF", "EXISTS");
            DroppedDatabase = _tokens.Name();
        }
        else if (_tokens.Take("INDEX") && DropIndex(_tokens) is var effects && _tokens.TakeThrough("ON"))
        {
            Edits.Add(new(_tokens.Table(), effects));
        }
    }

    private void Rename()
    {
        if (!_tokens.TakeAny("TABLE", "TABLES")) return;
        _tokens.Take("IF", "EXISTS");
        foreach (var clause in _tokens.Clauses())
        {
            Edits.Add(new(clause.Table(), TableEffects.Replaced));
            clause.TakeThrough("TO");
            Edits.Add(new(clause.Table(), TableEffects.Replaced));
            Renames.Add((Edits[^2].Table, Edits[^1].Table));
        }
    }

    private void Truncate()
    {
        _tokens.Take("TABLE");
        Edits.Add(new(_tokens.Table(), TableEffects.Truncated));
    }

    private void Write()
    {
        WritesRows = true;
        if (_tokens.TakeAny("INSERT", "REPLACE"))
        {
            _tokens.TakeAny("LOW_PRIORITY", "DELAYED", "HIGH_PRIORITY");
            _tokens.Take("IGNORE");
            _tokens.Take("INTO");
            Target = _tokens.Table();
        }
        else if ((_tokens.Take("UPDATE") || _tokens.Take("DELETE", "FROM")) && _tokens.Table() is var table
            && (_tokens.IsAtEnd || _tokens.TakeAny("SET", "WHERE")))
        {
            Target = table;
        }
    }
}
