using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Query;

namespace ActorBroker.Benchmarks.Persistence;

/// <summary>Akka.Persistence.Sql on PostgreSQL, with its default settings.</summary>
internal static class SqlPlugins
{
    public const string Journal = "akka.persistence.journal.sql", SnapshotStore = "akka.persistence.snapshot-store.sql";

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
