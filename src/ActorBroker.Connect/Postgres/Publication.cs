using ActorBroker.Connect.Capture;
using Npgsql;

namespace ActorBroker.Connect.Postgres;

/// <summary>The publication that a connector reads. A SQL comment marks a publication that the connector created. The connector never
/// alters or drops any other publication.</summary>
/// <param name="token">Distinguishes this connector from one with the same name in another cluster.</param>
internal sealed class Publication(Database database, string name, string token)
{
    /// <summary>Whether the row of <c>pg_attribute</c> is a published column, given <see cref="EntrySql"/>.</summary>
    public const string HasColumnSql = "attnum > 0 AND NOT attisdropped AND coalesce(attnum = ANY (listed), true)";

    /// <summary>Whether changes have such a column. Otherwise it is one of the <see cref="GeneratedColumns"/>.</summary>
    public const string StreamsColumnSql = "coalesce(attnum = ANY (listed), attgenerated = '' OR attgenerated::text = generated, false)";

    private const string MarkPrefix = "Created by ActorBroker connector ";
    private const int FiltersVersion = 15;

    public enum Creator
    {
        /// <summary>The publication does not exist.</summary>
        None,
        ThisConnector,
        OtherConnector,
        User,
    }

    public string Token => token;

    private string Sql => Database.Quote(name);

    private string MarkSql => $"COMMENT ON PUBLICATION {Sql} IS {Database.Literal(MarkPrefix + token)}";

    /// <summary>Joins the column list and row filter of <c>c</c> in publication <c>$2</c>. A published schema overrides both.</summary>
    public static string EntrySql(int version) => version < FiltersVersion
        ? "(SELECT $2::text, NULL::int2[] AS listed, NULL::text AS filter, NULL::text AS generated) entry ON true"
        : """
            LATERAL (SELECT prattrs::int2[] AS listed, pg_get_expr(prqual, prrelid) AS filter, to_jsonb(p) ->> 'pubgencols' AS generated
                     FROM pg_publication p LEFT JOIN pg_publication_rel ON prpubid = p.oid AND prrelid = c.oid
                          AND NOT EXISTS (SELECT FROM pg_publication_namespace WHERE pnpubid = p.oid AND pnnspid = c.relnamespace)
                     WHERE pubname = $2) entry ON true
            """;

    public async Task<Creator> CreatorAsync(CancellationToken ct) =>
        await database.QueryAsync("SELECT obj_description(oid, 'pg_publication') FROM pg_publication WHERE pubname = $1", ct, name) switch
        {
            [] => Creator.None,
            [[var mark]] when mark == MarkPrefix + token => Creator.ThisConnector,
            [[{ } mark]] when mark.StartsWith(MarkPrefix, StringComparison.Ordinal) => Creator.OtherConnector,
            _ => Creator.User,
        };

    /// <summary>Marks a publication that release 1.0.0 created, because that release set no comment. Such a publication is recognized by
    /// being owned by the connector's role and by having had its tables added in later transactions.</summary>
    public async Task MarkIfOfEarlierReleaseAsync(CancellationToken ct)
    {
        var found = await database.QueryAsync("""
            SELECT FROM pg_publication p
            WHERE pubname = $1 AND pg_get_userbyid(pubowner) = current_user AND pubviaroot
            AND obj_description(oid, 'pg_publication') IS NULL
            AND (SELECT bool_and(coalesce(to_jsonb(r) ->> 'prattrs', to_jsonb(r) ->> 'prqual') IS NULL AND NOT r.xmin = p.xmin)
                 FROM pg_publication_rel r WHERE prpubid = p.oid)
            """, ct, name);
        if (found is [_]) await database.QueryAsync(MarkSql, ct);
    }

    /// <summary>Creates the publication if necessary, and gives it exactly these tables, unless it is the user's. Must be called before the
    /// slot is created, because a slot decodes each change with the publication as it was at that time.</summary>
    public async Task PublishAsync(SourceTable[] tables, CancellationToken ct)
    {
        // The two statements are one transaction.
        var create = $"CREATE PUBLICATION {Sql} WITH (publish_via_partition_root); {MarkSql}";
        if (await CreatorAsync(ct) == Creator.None) await database.QueryAsync(create, ct);
        foreach (var table in await UnpublishedAsync(tables, ct))
        {
            if (await CreatorAsync(ct) != Creator.ThisConnector)
            {
                throw new ConnectorException($"{table} was dropped, renamed, or taken out of the publication {name}");
            }

            // The next check deals with a table that was dropped or renamed since the last.
            await database.TryAsync(() => database.QueryAsync($"ALTER PUBLICATION {Sql} ADD TABLE ONLY {table.Sql}", ct), ct);
        }

        await WithdrawAsync("prrelid <> ALL ($2::oid[])", Database.ArrayOf(tables.Select(table => table.Id)), ct);
    }

    /// <summary>Takes the tables without a replica identity out of the connector's own publication, because the server refuses the
    /// application's updates and deletes while they are in it. They return with a truncate event and a snapshot.</summary>
    /// <param name="outbox">It stays, because no snapshot would bring its events back.</param>
    public Task WithdrawUnidentifiedAsync(string? outbox, CancellationToken ct) => WithdrawAsync("""
        prrelid IS DISTINCT FROM to_regclass(nullif($2, '')) AND EXISTS (
            WITH RECURSIVE tree (id) AS (
                SELECT prrelid UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = id WHERE c.relkind = 'p')
            SELECT FROM tree JOIN pg_class leaf ON leaf.oid = id WHERE leaf.relkind = 'r' AND leaf.relreplident <> 'f' AND NOT EXISTS (
                SELECT FROM pg_index WHERE indrelid = id AND indimmediate
                AND (leaf.relreplident = 'd' AND indisprimary OR leaf.relreplident = 'i' AND indisreplident)))
        """, outbox ?? "", ct);

    public async Task<SourceTable[]> UnpublishedAsync(SourceTable[] tables, CancellationToken ct)
    {
        var rows = await database.QueryAsync("SELECT schemaname, tablename FROM pg_publication_tables WHERE pubname = $1", ct, name);
        var published = rows.Select(row => (row[0], row[1])).ToHashSet();
        return Array.FindAll(tables, table => !published.Contains((table.Schema, table.Name)));
    }

    /// <returns>The version changes with the publication's options or owner, but not with its tables.</returns>
    public async Task<(string Version, string Owner)?> VersionAsync(CancellationToken ct) =>
        await database.QueryAsync("SELECT xmin, pubowner FROM pg_publication WHERE pubname = $1", ct, name) is [[{ } version, { } owner]]
            ? (version, owner)
            : null;

    public async Task DropIfOwnAsync(CancellationToken ct)
    {
        const string MayDrop = "SELECT FROM pg_publication WHERE pubname = $1 AND pg_has_role(pubowner, 'USAGE')";
        if (await CreatorAsync(ct) == Creator.ThisConnector && await database.QueryAsync(MayDrop, ct, name) is [_])
        {
            await database.QueryAsync($"DROP PUBLICATION {Sql}", ct);
        }
    }

    /// <param name="condition">About the entry of table <c>c</c>, with the argument <c>$2</c>.</param>
    private async Task WithdrawAsync(string condition, string argument, CancellationToken ct)
    {
        if (await CreatorAsync(ct) != Creator.ThisConnector) return;
        var tables = await database.QueryAsync($"""
            SELECT prrelid::regclass FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid JOIN pg_class c ON c.oid = prrelid
            WHERE pubname = $1 AND pg_has_role(pubowner, 'USAGE') AND {condition}
            """, ct, name, argument);
        foreach (var table in tables)
        {
            try
            {
                await database.TryAsync(() => database.QueryAsync($"ALTER PUBLICATION {Sql} DROP TABLE ONLY {table[0]}", ct), ct);
            }
            catch (PostgresException gone) when (gone.SqlState == PostgresErrorCodes.UndefinedObject)
            {
                // The connector's run and its measurement have both found the table.
            }
        }
    }
}
