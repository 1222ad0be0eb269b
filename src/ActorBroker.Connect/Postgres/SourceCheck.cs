using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Checks the prerequisites of a capture before anything is set up, and again with every heartbeat.</summary>
internal sealed class SourceCheck(
    Database database, SourceSettings settings, Publication publication, TableAdmission admission, KnownTables known)
{
    /// <summary>The first version whose pgoutput forwards logical messages, which heartbeats need.</summary>
    private const int VersionMin = 14;

    /// <returns>The tables to capture. One table's problem raises an alarm, and does not stop the others.</returns>
    /// <exception cref="ConnectorException">Names everything that is missing, each with the statement that fixes it.</exception>
    public async Task<SourceTable[]> RunAsync(WalProgress progress, CancellationToken ct)
    {
        var creator = await publication.CreatorAsync(ct);
        var problems = await CheckServerAsync(creator, ct);
        List<string> unmatched = [];
        var selection = new TableSelection(database, settings);
        var (selected, missing) = await selection.FindAllAsync(ct);
        if (known.All is not [])
        {
            known.Locate(await selection.NamesAsync(known.All.Select(each => each.Table).Union(selected.Select(each => each.Id)), ct));
        }

        foreach (var name in missing)
        {
            var pattern = new TablePattern(name);
            var isDropped = selected is not [] && progress.KeysOf(SnapshotPosition.All).Exists(pattern.Matches);
            (pattern.HasWildcard || isDropped ? unmatched : problems).Add($"there is no table {name} (a name with capitals or blanks "
                + "needs double quotes; one that was dropped or renamed has to leave the setting tables)");
        }

        var mayPublish = creator is Publication.Creator.None or Publication.Creator.ThisConnector;
        var found = await TableCheck.RunAsync(database, selected, settings.Publication, mayPublish, ct);
        var types = new TypeCatalog(database, settings);
        List<TableCandidate> candidates = [];
        foreach (var table in selected)
        {
            var (problem, isLogged) = found.GetValueOrDefault(table.Id);
            if (table.IsOutbox && problem is not null) isLogged &= await publication.UnpublishedAsync([table], ct) is [];
            candidates.Add(new(await table.DescribeAsync(database, settings, types, ct), !table.IsMatched, problem, isLogged));
        }

        candidates = await admission.ExamineAsync(candidates, ct);
        return problems.Count == 0
            ? admission.Decide(candidates, unmatched, hasPosition: progress.Next is not null)
            : throw new ConnectorException(string.Join("; ", problems.Concat(unmatched).Concat(TableAdmission.ProblemsOf(candidates))));
    }

    private async Task<List<string>> CheckServerAsync(Publication.Creator creator, CancellationToken ct)
    {
        if (await database.VersionAsync(ct) is var version and < VersionMin)
        {
            throw new ConnectorException($"the server is PostgreSQL {version}: {VersionMin} or later is needed");
        }

        var takesOver = (settings.ExistingPublication ?? settings.ExistingSlot) is not null;
        if (creator == Publication.Creator.OtherConnector && !takesOver)
        {
            throw new ConnectorException(
                $"the replication slot and publication {settings.GeneratedName} belong to a connector with this name "
                + "in another cluster or worker group: choose another name, or drop both if that connector is gone");
        }

        // A slot cannot decode changes that are older than the publication.
        if (creator == Publication.Creator.None && takesOver)
        {
            throw new ConnectorException($"there is no publication {settings.Publication}: "
                + "set publication to an existing one, which is as old as the slot (Debezium's is dbz_publication)");
        }

        var found = await database.QueryAsync("""
            SELECT CASE WHEN current_setting('wal_level') <> 'logical'
                        THEN 'wal_level is not logical (ALTER SYSTEM SET wal_level = logical, and restart the server)' END,
                   CASE WHEN pg_is_in_recovery() THEN 'the server is a standby (name the primary)' END,
                   CASE WHEN NOT (rolsuper OR rolreplication
                                  OR EXISTS (SELECT FROM pg_roles r WHERE r.rolname = 'rds_replication' AND pg_has_role(r.oid, 'USAGE')))
                        THEN format('the user may not replicate (ALTER ROLE %I REPLICATION)', rolname) END,
                   CASE WHEN pubname IS NULL AND NOT has_database_privilege(current_database(), 'CREATE') THEN format(
                            'the user may not create a publication (GRANT CREATE ON DATABASE %I TO %I)', current_database(), rolname)
                        WHEN NOT (pubinsert AND (pubupdate AND pubdelete AND pubtruncate OR $3::bool))
                        THEN format('the publication leaves changes out (ALTER PUBLICATION %I SET (publish = %L))',
                                    pubname, 'insert, update, delete, truncate') END,
                   (SELECT 'two replication slots must be free (raise max_replication_slots)' FROM pg_replication_slots
                    HAVING count(*) FILTER (WHERE slot_name = $1) = 0 AND count(*) + 2 > current_setting('max_replication_slots')::int)
            FROM pg_roles LEFT JOIN pg_publication ON pubname = $2 WHERE rolname = current_user
            """, ct, settings.Slot, settings.Publication, $"{settings.Tables.Count == 0}");
        return [.. found[0].OfType<string>()];
    }
}
