using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Query;

namespace ActorBroker.Benchmarks.Persistence;

/// <summary>Akka.Persistence.Sql on PostgreSQL.</summary>
internal static class SqlPlugins
{
    public const string Journal = "akka.persistence.journal.sql", SnapshotStore = "akka.persistence.snapshot-store.sql";

    /// <summary>The view of the import's guide. Without it, the read journal scans the whole table of tags for each event.</summary>
    public const string TagView = """
        CREATE SCHEMA import;
        CREATE VIEW import.journal AS
        SELECT *, (SELECT ';' || string_agg(tag, ';') || ';' FROM tags WHERE ordering_id = ordering) AS tags FROM journal;
        """;

    public const string TagViewSettings = "akka.persistence.query.journal.sql { tag-read-mode = Csv, default.schema-name = import }";

    public static AkkaConfigurationBuilder WithSql(this AkkaConfigurationBuilder akka, string address)
    {
        var database = $"connection-string = \"{address}\", provider-name = \"PostgreSQL.15\", auto-initialize = true";
        return akka
            .AddHocon(
                $$"""
                {{Journal}} { {{database}} }
                {{SnapshotStore}} { {{database}} }
                {{SqlReadJournal.Identifier}} { {{database}}, write-plugin = {{Journal}} }
                """,
                HoconAddMode.Prepend)
            .AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append);
    }

    public static SqlReadJournal QueriesOf(ActorSystem system) => system.ReadJournalFor<SqlReadJournal>(SqlReadJournal.Identifier);
}
