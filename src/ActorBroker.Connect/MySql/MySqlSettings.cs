using System.Text.RegularExpressions;
using ActorBroker.Connect.Capture;
using MySqlConnector;

namespace ActorBroker.Connect.MySql;

internal readonly record struct TableName(string Database, string Table) : IStateKey
{
    public string Sql => $"{MySqlDatabase.Quote(Database)}.{MySqlDatabase.Quote(Table)}";

    public static TableName Of(SourceTable table) => new(table.Schema, table.Name);

    /// <summary>The names that have this text. Both parts may contain dots.</summary>
    public static IEnumerable<TableName> AllOf(string text) =>
        Enumerable.Range(0, text.Length).Where(at => text[at] == '.').Select(at => new TableName(text[..at], text[(at + 1)..]));

    public override string ToString() => $"{Database}.{Table}";
}

/// <summary>The settings of a MariaDB or MySQL source, which docs/connectors/mysql.md describes.</summary>
internal sealed partial class MySqlSettings : CaptureSettings
{
    private static readonly string[] SystemDatabases = ["mysql", "sys", "information_schema", "performance_schema"];
    private readonly string _database;

    public MySqlSettings(ConnectorContext context)
        : base(context.Settings, "shop.orders,shop.users or shop.*")
    {
        var settings = context.Settings;
        Address = MySqlDatabase.AddressOf(context, "from");
        _database = new MySqlConnectionStringBuilder(Address).Database;
        NullsZeroDates = settings.Choice("zero-dates", "keep", "null") == "null";
        var stored = settings.OptionalText("unreadable-changes");
        StopsAtUnreadable = stored != "alarm" && settings.Choice("unreadable-changes", "snapshot", "stop") == "stop";
        RepairsUnreadable = RepeatsSnapshots ? !StopsAtUnreadable : stored == "snapshot";
        settings.Retire("cascades");
        AcceptsBinlogFilters = settings.Choice("binlog-filters", "stop", "alarm") == "alarm";
        if (Selectors.Concat(Excluded).FirstOrDefault(text => PatternOf(text).Database.Length == 0) is { } bare)
        {
            throw new ConnectorException($"the table {bare} has no database: write DATABASE.{bare}, or add Database=… to the setting from");
        }
    }

    public string Address { get; }

    public bool NullsZeroDates { get; }

    public bool StopsAtUnreadable { get; }

    /// <summary>Without automatic snapshots, only if the user asks for it. Otherwise such a change is a known loss.</summary>
    public bool RepairsUnreadable { get; }

    public bool AcceptsBinlogFilters { get; }

    /// <summary>The server's <c>lower_case_table_names</c>.</summary>
    public bool IgnoresCase { get; set; }

    /// <summary>The tables that an earlier run has captured. A pattern keeps them even if they are named like working tables.</summary>
    public HashSet<TableName> Established { get; set; } = [];

    /// <summary>The names and patterns of the tables to capture.</summary>
    public IEnumerable<string> Selectors => Tables.Prepend(Outbox).OfType<string>();

    public static bool IsPattern(string selector) => selector.Contains('*', StringComparison.Ordinal);

    public static bool IsSystem(TableName table) => SystemDatabases.Contains(table.Database);

    /// <summary>Splits a name at its first dot outside backticks.</summary>
    public TableName PatternOf(string text)
    {
        var dot = Enumerable.Range(0, text.Length).FirstOrDefault(at => text[at] == '.' && text.AsSpan(0, at).Count('`') % 2 == 0, -1);
        return new(dot < 0 ? _database : Unquote(text[..dot]), Unquote(text[(dot + 1)..]));

        static string Unquote(string name) => name is ['`', .. var inner, '`'] ? inner.Replace("``", "`", StringComparison.Ordinal) : name;
    }

    public bool Matches(string selector, TableName table)
    {
        var pattern = PatternOf(selector);
        return !(IsSystem(table) && IsPattern(pattern.Database))
            && IsMatch(pattern.Database, table.Database) && IsMatch(pattern.Table, table.Table);

        bool IsMatch(string part, string name) => MatchesWildcards(part, name, IgnoresCase);
    }

    public bool IsExcluded(TableName table) => Excluded.Any(pattern => Matches(pattern, table));

    /// <summary>Whether a selector without a wildcard selects it.</summary>
    public bool IsNamed(TableName table) => Selectors.Any(selector => !IsPattern(selector) && Matches(selector, table));

    public bool IsSelected(TableName table) =>
        IsNamed(table) || (Selectors.Any(selector => Matches(selector, table)) && !IsExcluded(table) && !IsWorkingTable(table));

    public bool IsOutbox(TableName table) => Outbox is not null && Matches(Outbox, table);

    /// <summary>Gives one key to all spellings of a name that the server accepts.</summary>
    public TableName Fold(TableName table) => IgnoresCase ? new(table.Database.ToLowerInvariant(), table.Table.ToLowerInvariant()) : table;

    /// <summary>pt-online-schema-change adds underscores until the name is free, and cuts it off after 64 characters.</summary>
    [GeneratedRegex("^_+(?<table>.+)_(new|old|gho|ghc|ghk|del)$|^_(?<table>.{63})$")]
    private static partial Regex WorkingName();

    /// <summary>An online schema change fills such a table with the rows of another one, which may be excluded.</summary>
    private bool IsWorkingTable(TableName table) => WorkingName().Match(table.Table) is { Success: true } name
        && (!Established.Contains(Fold(table)) || IsExcluded(table with { Table = name.Groups["table"].Value }));
}
