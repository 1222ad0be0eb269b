using static ActorBroker.Benchmarks.Connectors.CdcDatabase;

namespace ActorBroker.Benchmarks.Connectors;

/// <summary>The statements of a <see cref="DdlBenchmark"/> in one dialect.</summary>
/// <param name="Migrations">The second and the last two need a snapshot, so the others meet one.</param>
/// <param name="Undo">Removes what the migrations leave.</param>
internal sealed record DdlStatements(string LockTimeout, string[] Migrations, string Undo)
{
    private const string Alter = $"ALTER TABLE {Table}";

    public static DdlStatements Postgres { get; } = new(
        "SET lock_timeout = '2s'",
        [
            $"{Alter} ADD note text",
            $"{Alter} ADD status int NOT NULL DEFAULT 0",
            $"{Alter} ADD tag varchar(20)",
            $"CREATE INDEX CONCURRENTLY by_status ON {Table} (status)",
            $"{Alter} ALTER tag TYPE varchar(40)",
            $"{Alter} ALTER paid SET DEFAULT false",
            $"{Alter} ADD CONSTRAINT known_status CHECK (status >= 0) NOT VALID",
            $"{Alter} VALIDATE CONSTRAINT known_status",
            $"{Alter} RENAME COLUMN note TO remark",
            $"{Alter} DROP COLUMN remark",
        ],
        $"{Alter} DROP COLUMN status, DROP COLUMN tag, ALTER paid DROP DEFAULT");

    public static DdlStatements MySql { get; } = new(
        "SET lock_wait_timeout = 2",
        [
            $"{Alter} ADD note text",
            $"{Alter} ADD status int NOT NULL DEFAULT 0",
            $"{Alter} ADD tag varchar(20)",
            $"CREATE INDEX by_status ON {Table} (status)",
            $"{Alter} MODIFY tag varchar(40)",
            $"{Alter} ALTER paid SET DEFAULT false",
            $"{Alter} COMMENT 'orders'",
            $"DROP INDEX by_status ON {Table}",
            $"{Alter} RENAME COLUMN note TO remark",
            $"{Alter} DROP COLUMN remark",
        ],
        $"{Alter} DROP COLUMN status, DROP COLUMN tag, ALTER paid DROP DEFAULT");
}
