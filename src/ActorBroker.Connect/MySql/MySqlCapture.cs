using System.IO.Hashing;
using System.Text;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Connect.Running;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.MySql;

/// <summary>The <see cref="ChangeOrigin.Details"/> of a change. Its <see cref="ChangeOrigin.Commit"/> is an offset in the file.</summary>
/// <param name="Gtid">Null for a snapshot.</param>
internal sealed record BinlogOrigin(string? Gtid, string File);

internal sealed class MySqlDialect(bool isMariaDb) : SourceDialect
{
    public override DataType SourceType { get; } = DataType.Row(
        "actorbroker.mysql.Source",
        [
            new("connector", Text), new("db", Text), new("table", Text), new("ts_ms", Number),
            new("snapshot", DataType.Of(DataKind.Boolean)),
            new("file", Text), new("pos", Number), new("gtid", Text.OrNull()), new("index", Number.OrNull()),
        ]);

    public override object?[] SourceOf(SourceTable table, in ChangeOrigin origin)
    {
        var details = origin.Details as BinlogOrigin;
        return
        [
            isMariaDb ? "mariadb" : "mysql", table.Schema, table.Name, origin.TimeMs, origin.Transaction is null, details?.File ?? "",
            (long)origin.Commit, details?.Gtid, origin.Transaction is null ? null : origin.Index,
        ];
    }

    public override string TransactionIdOf(in ChangeOrigin origin) => ((BinlogOrigin)origin.Details!).Gtid!;

    public override string FullBeforeImageStatement(SourceTable table) => "SET GLOBAL binlog_row_image = 'FULL'";
}

/// <summary>The state that the components of one run of the source share.</summary>
internal sealed record MySqlCapture : ChangeCapture
{
    private static readonly StateEntry<long?> TableCount = new("tables defined", StateFormat.Number);
    private readonly Dictionary<TableName, TableDefinition> _definitions;

    public MySqlCapture(
        ConnectorContext context, MySqlSettings settings, MySqlDatabase database, ServerInfo server, BinlogProgress progress)
        : base(context, settings, new(context, settings, new MySqlDialect(server.IsMariaDb)), progress)
    {
        (Settings, Database, Server, Progress, settings.IgnoresCase) = (settings, database, server, progress, server.IgnoresCase);
        (Binlog, Charsets) = (new(context.Name, database, server), new(database));
        _definitions = progress.KeysOf(TableDefinition.All).Select(name => progress[TableDefinition.All[name]]!)
            .ToDictionary(each => settings.Fold(new(each.Database, each.Table)));
        settings.Established = [.. _definitions.Keys];
    }

    public new MySqlSettings Settings { get; }

    public new BinlogProgress Progress { get; }

    public MySqlDatabase Database { get; }

    public ServerInfo Server { get; }

    public BinlogHistory Binlog { get; }

    public CharsetCatalog Charsets { get; }

    public SequenceGaps Gaps => field ??= new(this);

    public ServerRestarts Restarts => field ??= new(this);

    public HiddenChanges Hidden => field ??= new(this);

    public Cascades Cascades => field ??= new(this);

    public TableRepairs Repairs => field ??= new(this);

    public TableStamps Stamps => field ??= new(this);

    public PreparedTransactions Prepared => field ??= new(this);

    public DeclaredColumns Declarations => field ??= new(this);

    public EmptyPartitions Empties => field ??= new(this);

    public AbsentTables Absent => field ??= new(this);

    public TableLocks Locks => field ??= new(this);

    /// <summary>The connection for all that may meet a lock while the stream is waiting.</summary>
    public MySqlDatabase Probe => field ??= NewSession(givesWay: true);

    /// <summary>That of the snapshot with which the stream is catching up, if any.</summary>
    public SnapshotWindow? Window { get; set; }

    /// <summary>The snapshot that is being read beside the stream, if any.</summary>
    public ViewSnapshot? Reading { get; set; }

    /// <summary>The tables whose changes are published. A table gets its definition when its first snapshot begins.</summary>
    public List<TableName> Defined => [.. _definitions.Values.Select(each => new TableName(each.Database, each.Table))];

    /// <summary>The same tables, with their columns.</summary>
    public IEnumerable<SourceTable> Copied => _definitions.Values.Select(each => each.ToSource(Settings));

    protected override bool HasTableIds => false;

    protected override bool HasPartitions => true;

    public MySqlDatabase NewSession(bool givesWay = false) =>
        new(Settings.Address) { ServerId = Server.Variables["server_id"], GivesWay = givesWay };

    public BinlogConnection NewConnection() => new(NewSession(), Clock);

    public TableDefinition? DefinitionOf(TableName name) => _definitions.GetValueOrDefault(Settings.Fold(name));

    public TableDefinition Store(TableDefinition table)
    {
        var name = new TableName(table.Database, table.Table);
        Progress[TableDefinition.All[name]] = table;
        return _definitions[Settings.Fold(name)] = table;
    }

    /// <summary>Lets a table's shape follow columns that statements have added or moved. If one has values, its statement has scheduled
    /// the snapshot.</summary>
    public void AcceptAddedColumns(TableDefinition before, TableDefinition after)
    {
        if (before.Columns.SequenceEqual(after.Columns) || before.Columns.Except(after.Columns).Any()) return;
        var table = after.ToSource(Settings);
        if (Progress[table].Shape == before.ToSource(Settings).Shape) Progress[table] = Progress[table] with { Shape = table.Shape };
    }

    /// <summary>Creates a definition without columns. Its ID also differs from those before a reset of the offsets.</summary>
    public TableDefinition Define(TableName name)
    {
        while (true)
        {
            Progress[TableCount] = (Progress[TableCount] ?? 0) + 1;
            var id = XxHash32.HashToUInt32(Encoding.UTF8.GetBytes($"{Context.OffsetsId} {Progress[TableCount]}"));
            if (id != 0 && _definitions.Values.All(other => other.Id != id)) return new(name.Database, name.Table, id, [], []);
        }
    }

    /// <summary>Stops publishing a table's changes. It keeps its shape in the offsets, so that a truncate event is written first if it is
    /// captured again.</summary>
    public void Retire(TableName name)
    {
        if (!_definitions.Remove(Settings.Fold(name), out var definition)) return;
        var table = definition.ToSource(Settings);
        (Progress[TableDefinition.All[table]], Progress[PublishedColumns.All[table]]) = (null, null);
        Progress[table] = new(Shape: Progress[table].Shape);
        Declarations.Remove(definition);
        Empties.Remove(table);
    }

    /// <summary>Reports that the binlog lacks changes, which may include alterations of tables.</summary>
    /// <param name="isAffected">Null for all tables.</param>
    public void RaiseGap(LossCause cause, string because, Func<TableName, bool>? isAffected = null)
    {
        Alarms.RaiseForAll(Copied.Where(table => isAffected?.Invoke(TableName.Of(table)) != false), cause, because);
        Stamps.Miss(because, isAffected);
        foreach (var table in Copied) Empties.Remove(table);
    }

    public ChangeOrigin SnapshotAt(BinlogPlace place) =>
        new((ulong)place.Offset, 0, null, Clock.GetUtcNow().ToUnixTimeMilliseconds(), new BinlogOrigin(null, place.File));
}
