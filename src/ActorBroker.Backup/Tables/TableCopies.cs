using ActorBroker.Client;

namespace ActorBroker.Backup;

/// <summary>The tables of one backup run.</summary>
/// <remarks>A table is copied before its topic's end offsets are read, so it is never ahead of the copied log. It enters the catalog only
/// together with that log.</remarks>
/// <param name="change">Runs a change of the catalog, on any thread, and saves the catalog from time to time.</param>
internal sealed class TableCopies(
    BrokerAdmin admin, BackupFolder folder, IManifestReader manifests, Action<Action> change, Action<string> report)
{
    private readonly Dictionary<BackedUpTopic, BackedUpTable?> _versions = [];
    private readonly Dictionary<BackedUpTopic, string> _failures = [];

    /// <summary>The number of tables that were copied completely.</summary>
    public int Count => _versions.Values.Count(version => version is not null);

    /// <summary>The new files of all kinds, those with rows or deletes among them, and the size of all.</summary>
    public (long Files, long DataFiles, long Bytes) Copied { get; private set; }

    /// <summary>Why a table could not be copied, by topic.</summary>
    public IReadOnlyDictionary<BackedUpTopic, string> Failures => _failures;

    /// <returns>Whether any of the topics can have a table.</returns>
    public async Task<bool> CopyAsync(
        IEnumerable<(SourceTopic Source, BackedUpTopic Entry)> topics, IReadOnlySet<string> allNames, CancellationToken ct)
    {
        // A connector's offsets topic is __connect.GROUP.positions.NAME.LINEAGE. It shows a table whose settings have been removed.
        var connectors = allNames.Where(ConnectorTopicNames.IsConnectorTopic).Select(name => name.Split('.').ElementAtOrDefault(3))
            .ToHashSet();
        BackedUpTopic[] candidates = [.. topics.Select(topic => topic.Entry).Where(topic => topic.Table is not null
            || topic.Settings.Keys.Any(name => name is TableNames.Enable or TableNames.Offsets)
            || connectors.Contains(TableNames.ConnectorOf(topic.Name, topic.Id)))];
        foreach (var topic in candidates) await CopyAsync(topic, ct);
        return candidates.Length > 0;
    }

    /// <summary>Whether the copied table has the rows of a partition's records before an offset.</summary>
    public bool Reaches(BackedUpTopic topic, int partition, long offset) =>
        _versions.GetValueOrDefault(topic)?.Offsets.ElementAtOrDefault(partition) >= offset;

    /// <summary>Copies those tables again that end before records which the cluster has deleted.</summary>
    /// <param name="deleted">The offsets before which the copy of the log is incomplete.</param>
    /// <returns>Whether one of them has advanced, and so needs later end offsets. If not, the cluster's table has the same gap.</returns>
    public async Task<bool> CatchUpAsync(IEnumerable<(BackedUpTopic Topic, int Partition, long Before)> deleted, CancellationToken ct)
    {
        var hasAdvanced = false;
        var behind = deleted.Where(each => !Reaches(each.Topic, each.Partition, each.Before)).Select(each => each.Topic);
        foreach (var topic in behind.Distinct().ToArray())
        {
            if (_versions.GetValueOrDefault(topic) is not { } before) continue;
            await CopyAsync(topic, ct);
            hasAdvanced |= _versions.GetValueOrDefault(topic) is { } after && !after.Offsets.SequenceEqual(before.Offsets);
        }

        return hasAdvanced;
    }

    /// <summary>Enters the copied tables in the catalog. The logs of these topics must be in the backup by now.</summary>
    public void Commit(IEnumerable<BackedUpTopic> topics)
    {
        foreach (var topic in topics.Where(_versions.ContainsKey))
        {
            if (topic.Table is not null && _versions[topic] is null) report($"the table of {topic.Name} is dropped from the backup");
            (topic.Table, topic.NextTableFiles) = (_versions[topic], null);
        }
    }

    /// <summary>Deletes the files that the saved catalog does not name.</summary>
    public void DeleteUnused()
    {
        foreach (var topic in _versions.Keys.Union(_failures.Keys)) new TableStorage(folder, topic).DeleteUnused();
    }

    private async Task CopyAsync(BackedUpTopic topic, CancellationToken ct)
    {
        _versions.Remove(topic);
        _failures.Remove(topic);
        try
        {
            _versions[topic] = await new TableCopy(admin, folder, topic, manifests, file => change(() => Add(topic, file))).CopyAsync(ct);
        }
        catch (BrokerException old) when (old.Error == SessionError.UnsupportedVersion)
        {
            _failures[topic] = "the cluster's release does not serve tables: upgrade its nodes";
        }
        catch (Exception cause) when (cause is BrokerException or BackupException or DamagedBackupException)
        {
            _failures[topic] = cause.Message;
        }
    }

    private void Add(BackedUpTopic topic, BackedUpTableFile file)
    {
        (topic.NextTableFiles ??= []).Add(file);
        Copied = (Copied.Files + 1, Copied.DataFiles + (file.Name.Split('/')[1] == "data" ? 1 : 0), Copied.Bytes + file.Bytes);
    }
}
