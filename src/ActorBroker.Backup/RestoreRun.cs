using ActorBroker.Backup.Trash;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Backup;

/// <summary>One restore: writes a backup into topics that do not exist yet, or resumes an interrupted restore.</summary>
/// <param name="admin">Retries while brokers are briefly unavailable.</param>
/// <param name="folder">Locked for writing, because the restore's state is kept there.</param>
internal sealed class RestoreRun(BrokerAdmin admin, BackupFolder folder, BackupIo io, RestoreOptions options)
{
    private RestoreState _state = null!;
    private BackupPath _statePath = "";

    /// <summary>Starts a client of the same cluster. Null leaves the connectors out.</summary>
    public Func<Task<BrokerClient>>? StartClient { get; init; }

    /// <summary>The number of restored tables.</summary>
    public int Tables { get; private set; }

    /// <summary>The number of restored connectors.</summary>
    public int Connectors { get; private set; }

    /// <summary>What was copied.</summary>
    public CopyProgress Progress { get; private set; } = new(io, 0);

    /// <summary>Restores records, committed offsets and settings.</summary>
    /// <returns>The number of restored topics, and of groups with committed offsets in them.</returns>
    public async Task<(int Topics, int Groups)> RunAsync(CancellationToken cancellationToken)
    {
        var cluster = await admin.DescribeClusterAsync(ct: cancellationToken);
        var (chosen, groups) = (options.TopicsOf(folder.Catalog!), options.GroupsOf(folder.Catalog!));
        BackedUpTopic[] connectors = [.. chosen.Where(topic => ConnectorTopicNames.IsDescriptions(options.NameOf(topic)))];
        chosen = await WithoutAuditLogAsync(WithoutExcluded(chosen), cluster, cancellationToken);
        await TakeInventoryAsync(chosen, cancellationToken);
        _statePath = folder.StateOf(cluster.ClusterId);
        _state = CheckedJson.Read(_statePath, BackupJson.Default.RestoreState) ?? await NewStateAsync(cluster.ClusterId, cancellationToken);
        var (topics, settings) = (await OpenAsync(chosen, cluster, cancellationToken), SettingsBackup.Read(folder));
        await CheckAsync([.. topics.Where(topic => topic is { Existing: null, State.IsWritten: false })], cancellationToken);
        if (options.IsComplete && !_state.HasDefaults && settings is not null) await SetDefaultsAsync(settings, cluster, cancellationToken);
        var groupsSet = await RestoreAsync([.. topics.Where(topic => !topic.State.IsWritten)], groups, cancellationToken);
        if (topics.Count > 0) await FinishAsync(topics, settings, groups, cancellationToken);
        await AddConnectorsAsync(connectors, cancellationToken);
        if (options.HasSecurity && !_state.HasSecurity && SecurityBackup.Read(folder) is { } security)
        {
            await AddSecurityAsync(security, cancellationToken);
        }

        return (topics.Count, groupsSet);
    }

    /// <summary>It runs before the topics are created, so that their retention is chosen for these defaults.</summary>
    private async Task SetDefaultsAsync(SettingsBackup settings, ClusterDescription cluster, CancellationToken cancellationToken)
    {
        var own = (await admin.ListTopicsAsync(ct: cancellationToken)).Count(topic =>
            !topic.Name.StartsWith(InternalNames.Prefix, StringComparison.Ordinal));
        await settings.RestoreDefaultsAsync(admin, own, cluster.Nodes.Length, Report, cancellationToken);
        _state.HasDefaults = true;
    }

    /// <summary>Gives the topics and the groups their settings, and waits for the tables.</summary>
    private async Task FinishAsync(
        IReadOnlyList<RestoreTopic> topics, SettingsBackup? settings, IReadOnlyList<BackedUpGroup> groups, CancellationToken ct)
    {
        foreach (var topic in topics) await topic.FinishAsync(admin, ct);
        await PurgeTrashAsync(topics, ct);
        var readers = groups.Where(group => topics.Any(topic => group.Positions.ContainsKey(topic.Entry.Folder)))
            .Select(group => group.Name).ToHashSet();
        await (settings?.RestoreGroupsAsync(admin, name => options.IsComplete ? options.Groups.Matches(name) : readers.Contains(name), ct)
            ?? Task.CompletedTask);
        foreach (var topic in topics.Where(topic => topic.State.Added.ContainsKey(TableNames.Offsets)))
        {
            await new TableUpload(admin, folder, topic).AwaitWriterAsync(ct);
            Tables++;
        }

        foreach (var topic in topics) topic.State.IsDone = true;
        Save();
    }

    private async Task AddConnectorsAsync(BackedUpTopic[] descriptions, CancellationToken cancellationToken)
    {
        if (StartClient is null || descriptions is [] || (_state.HasConnectors && options.IsComplete)) return;
        var connectors = new RestoredConnectors(await StartClient(), folder, _state.Topics, Report);
        foreach (var topic in descriptions) Connectors += await connectors.AddAsync(topic, cancellationToken);
        _state.HasConnectors = true;
        Save();
    }

    private async Task AddSecurityAsync(SecurityBackup security, CancellationToken cancellationToken)
    {
        try
        {
            await security.RestoreAsync(admin, Report, cancellationToken);
        }
        catch (BrokerException refused) when (!refused.IsRetriable)
        {
            throw new BackupException($"all topics are restored, but not the users, ACLs and quotas: {refused.Message}; repeat the command "
                + "as an administrator, or add --no-security", refused);
        }

        _state.HasSecurity = true;
        Save();
    }

    /// <summary>The cluster takes the final retention for a shortened one, because the topics were written without any.</summary>
    private async Task PurgeTrashAsync(IReadOnlyList<RestoreTopic> topics, CancellationToken cancellationToken)
    {
        try
        {
            await admin.PurgeRetentionAsync(topics.Select(topic => topic.State.Name).ToHashSet(), cancellationToken);
        }
        catch (BrokerException)
        {
            // The restore has succeeded. The cluster has no trash, or the user may not purge, and the entries then expire.
        }
    }

    /// <summary>Restores records and committed offsets.</summary>
    private async Task<int> RestoreAsync(
        IReadOnlyList<RestoreTopic> topics, IReadOnlyList<BackedUpGroup> groups, CancellationToken cancellationToken)
    {
        if (topics.Count == 0) return 0;
        try
        {
            foreach (var topic in topics)
            {
                await (topic.Existing is null ? PrepareAsync(topic, cancellationToken) : PrepareExistingAsync(topic, cancellationToken));
            }

            await RestoreRoom.RequireForNewTopicsAsync(admin, topics, cancellationToken);
            await ReportPlanAsync(topics, cancellationToken);
            await CreateAsync(topics, cancellationToken);
            await WriteAsync(topics, cancellationToken);
            foreach (var topic in topics.Where(HasTable)) await WriteTableAsync(topic, cancellationToken);
        }
        catch (BackupException failure) when (topics.Any(topic => _state.Topics.Contains(topic.State)))
        {
            var started = topics.Select(topic => topic.State).Where(_state.Topics.Contains).Select(topic => topic.Name);
            throw new BackupException(
                $"{failure.Message}. Unfinished in the cluster: {Names([.. started])}: repeat the command when that is fixed, or delete "
                    + "them",
                failure);
        }

        var count = await new RestoredOffsets(admin, groups).SetAsync(topics, cancellationToken);
        foreach (var topic in topics) topic.State.IsWritten = true;
        Save();    // before retention is set: the next run would treat deleted records as missing
        foreach (var topic in topics.Where(topic => topic.State.KeepsOffsets)) await topic.OpenAsync(admin, cancellationToken);
        // Replay marks are records that say which dead letters were replayed. They are written after the save, because the next run would
        // otherwise mistake them for restored records.
        await RestoredMarks.WriteAsync(admin, topics, cancellationToken);
        return count;
    }

    private bool HasTable(RestoreTopic topic) => options.HasTables && topic.Entry.Table is not null;

    private Task WriteTableAsync(RestoreTopic topic, CancellationToken cancellationToken)
    {
        RequireSameOffsetsForTable(topic);
        var files = topic.Entry.Table!.Files;
        Report($"restoring the table of {topic.State.Name}: {MessageFormat.Count(files.Count, "file")}, "
            + MessageFormat.Size(files.Sum(file => file.Bytes)));
        return new TableUpload(admin, folder, topic).WriteAsync(_state.Cluster, cancellationToken);
    }

    /// <summary>Rows are ordered, replaced and erased by their offsets.</summary>
    private void RequireSameOffsetsForTable(RestoreTopic topic)
    {
        if (HasTable(topic) && !topic.State.KeepsOffsets)
        {
            throw new BackupException($"the table of {topic.Entry.Name} needs the original offsets: restore into ActorBroker without "
                + "--renumber, or leave the table out with --no-tables");
        }
    }

    private IReadOnlyList<BackedUpTopic> WithoutExcluded(IReadOnlyList<BackedUpTopic> chosen)
    {
        if (options.Prefix.Length > 0 && chosen.Any(options.IsExcluded))
        {
            Report("connectors and schemas are not restored under a prefix, where their ACLs do not protect them, unless --topics names "
                + "their topics");
        }

        return [.. chosen.Where(topic => !options.IsExcluded(topic))];
    }

    /// <summary>Leaves out the backed-up audit topic if the target cluster has its own audit log. A restore needs a topic that does not
    /// exist, but such a cluster creates its audit topic at the first authentication, and recreates it when it is deleted.</summary>
    private async Task<IReadOnlyList<BackedUpTopic>> WithoutAuditLogAsync(
        IReadOnlyList<BackedUpTopic> chosen, ClusterDescription cluster, CancellationToken cancellationToken)
    {
        var nodes = await admin.DescribeConfigsAsync([.. cluster.Nodes.Select(node => node.Id)], ct: cancellationToken).OrNullAsync();
        var name = nodes?.Values.SelectMany(settings => settings).FirstOrDefault(setting => setting.Name == "audit.topic")?.Value;
        var logs = chosen.Where(topic => name is [_, ..] && (options.NameOf(topic) == name || options.NameOf(topic) == InternalNames.Audit))
            .ToArray();
        foreach (var log in logs)
        {
            Report(
                $"{log.Label} is not restored, as this cluster writes its own audit log to {name}: --topics {log.Label} --prefix old- puts "
                    + "it beside that");
        }

        return [.. chosen.Except(logs)];
    }

    private async Task<RestoreState> NewStateAsync(string cluster, CancellationToken cancellationToken)
    {
        var producer = await admin.NewProducerAsync(ct: cancellationToken);
        return new RestoreState { Cluster = cluster, ProducerId = producer.Id, ProducerEpoch = producer.Epoch };
    }

    /// <summary>The topics that are still to be restored or finished.</summary>
    /// <exception cref="BackupException">A topic of the same name exists, and no restore created it.</exception>
    private async Task<IReadOnlyList<RestoreTopic>> OpenAsync(
        IReadOnlyList<BackedUpTopic> chosen, ClusterDescription cluster, CancellationToken cancellationToken)
    {
        var present = (await admin.ListTopicsAsync(withInternal: true, ct: cancellationToken))
            .ToDictionary(topic => topic.Name, StringComparer.Ordinal);
        List<RestoreTopic> topics = [];
        List<string> taken = [], done = [];
        foreach (var entry in chosen)
        {
            var name = options.NameOf(entry);
            var started = _state.Topics.Find(topic => topic.Name == name);
            if (!present.TryGetValue(name, out var existing))
            {
                _state.Topics.RemoveAll(topic => topic.Name == name);    // deleted since the last run: start again
                started = null;
            }
            else if (started is null || started.Folder != entry.Folder || (started.Id is { } id && id != existing.Id))
            {
                taken.Add(name);
                continue;
            }

            var replicas = existing?.Partitions[0].Replicas.Length
                ?? await ReplicasAsync(name, entry.ReplicationFactor, cluster, cancellationToken);
            if (started is { IsDone: true }) done.Add(name);
            else
            {
                topics.Add(
                    new RestoreTopic(
                        entry, started ?? new RestoredTopic { Name = name, Folder = entry.Folder }, existing,
                        new RestoredSettings(entry, options.Settings, replicas), replicas));
            }
        }

        if (taken.Count > 0)
        {
            throw new BackupException(
                $"the cluster has {MessageFormat.Count(taken.Count, "topic")} of such a name already: {Names(taken)}: nothing was written; "
                    + "delete "
                    + $"{(taken.Count == 1 ? "it" : "them")}, choose others with --topics, or give the restored ones new names with "
                    + "--prefix");
        }

        if (topics.Find(topic => !topic.State.IsWritten && !topic.State.TryResumeWith(topic.Entry)) is { } cut)
        {
            throw new BackupException(
                $"the backup of {cut.Entry.Name} has lost its oldest records, or was copied again, since its restore began: delete topic "
                    + $"{cut.State.Name}, and repeat the command");
        }

        RequireDeadLetterTopics(topics, [.. present.Keys, .. topics.Select(topic => topic.State.Name)]);
        if (done.Count > 0) Report($"restored before, and left as {(done.Count == 1 ? "it is" : "they are")}: {Names(done)}");
        return topics;
    }

    /// <summary>Checks early that each retry topic has its dead-letter topic. The cluster would object only at the end, when the settings
    /// are applied.</summary>
    private static void RequireDeadLetterTopics(IEnumerable<RestoreTopic> topics, HashSet<string> names)
    {
        foreach (var topic in topics.Where(topic => topic.Settings.Final.ContainsKey(DeliverySettingNames.RetryDelays)))
        {
            if (RetryTopics.GroupOf(topic.State.Name) is { } group && RetryTopics.DeadLettersOf(group) is var deadLetters
                && !names.Contains(deadLetters))
            {
                throw new BackupException(
                    $"nothing was written: {topic.State.Name} is a retry topic, and needs {deadLetters}: restore that, too, or create it "
                        + "first");
            }
        }
    }

    /// <summary>Finds data that an interrupted backup wrote beyond the catalog, without changing the folder.</summary>
    private Task TakeInventoryAsync(IReadOnlyList<BackedUpTopic> chosen, CancellationToken cancellationToken) =>
        BoundedParallel.ForEachAsync(
        chosen.SelectMany(topic => topic.Partitions.Select((partition, number) => (Folder: folder.FolderOf(topic, number), partition))),
        (part, end) => PartitionInventory.TakeAsync(part.Folder, part.partition, isThorough: false, Report, end),
        cancellationToken);

    /// <summary>Verifies the backup first, so that no topic is created that cannot be completed.</summary>
    private async Task CheckAsync(IReadOnlyList<RestoreTopic> topics, CancellationToken cancellationToken)
    {
        if (topics.Count > 0) Report("verifying the backup before restoring it");
        var parts = topics.SelectMany(
            topic => topic.Entry.Partitions.Select((partition, number) => (Folder: folder.FolderOf(topic.Entry, number), partition)));
        try
        {
            await BoundedParallel.ForEachAsync(
                parts, (part, end) => PartitionInventory.TakeAsync(part.Folder, part.partition, isThorough: true, _ => { }, end),
                cancellationToken);
            foreach (var topic in topics) await DelayedBatches.CheckAsync(folder, topic.Entry, cancellationToken);
            foreach (var topic in topics.Where(HasTable)) await new TableStorage(folder, topic.Entry).CheckAsync(cancellationToken);
        }
        catch (DamagedBackupException failure)
        {
            throw new BackupException(
                $"nothing was written: {failure.Message}. --topics restores the others; `actorbroker backup --check` finds all damage",
                failure);
        }
    }

    /// <summary>The original replication factor, or the highest that the cluster accepts. Factors above the number of online nodes are
    /// tried with validate-only requests, because only the cluster knows whether it assigns replicas to offline nodes.</summary>
    private async Task<int> ReplicasAsync(string topic, int before, ClusterDescription cluster, CancellationToken cancellationToken)
    {
        var replicas = Math.Min(before, cluster.Nodes.Length);
        for (; replicas > cluster.Nodes.Count(node => !node.IsFenced); replicas--)
        {
            try
            {
                await admin.CreateTopicAsync(new NewTopic(topic, 1, replicas), isValidateOnly: true, ct: cancellationToken);
                break;
            }
            catch (BrokerException refused) when (refused.Error == SessionError.InvalidReplicationFactor)
            {
                // Try one replica fewer.
            }
        }

        return Math.Max(1, replicas);
    }

    private async Task ReportPlanAsync(IReadOnlyList<RestoreTopic> topics, CancellationToken cancellationToken)
    {
        var catalog = folder.Catalog!;
        if (catalog.Ended is null)
        {
            Report(
                $"warning: a backup into this folder {catalog.WhyUnfinished()}: those topics may be stale, partial or missing despite the "
                    + "time shown below, and committed offsets may be stale; `actorbroker backup` would complete it");
        }

        var partitions = topics.SelectMany(topic => topic.Entry.Partitions).ToArray();
        DateTimeOffset[] copied = [.. topics.Select(topic => topic.Entry.AsOf ?? catalog.Begun).DefaultIfEmpty(catalog.Begun)];
        var times = new[] { copied.Min(), copied.Max() }.Select(time => $"{time:yyyy-MM-dd HH:mm}").Distinct();
        Report(
            $"restoring {MessageFormat.Count(topics.Count, "topic")} with {MessageFormat.Count(partitions.Length, "partition")}, as of "
                + $"{string.Join(" to ", times)} UTC: {MessageFormat.Count(partitions.Sum(partition => partition.Records), "record")}, "
                + $"{MessageFormat.Size(partitions.Sum(partition => partition.Bytes))}");
        foreach (var fewer in topics.Where(topic => topic.Existing is null && topic.Replicas < topic.Entry.ReplicationFactor)
            .GroupBy(topic => (topic.Entry.ReplicationFactor, topic.Replicas)))
        {
            Report(
                $"{MessageFormat.Count(fewer.Count(), "topic")} had {fewer.Key.ReplicationFactor} replicas, and will have "
                    + $"{fewer.Key.Replicas}: "
                    + "the cluster has no more nodes; `actorbroker topics alter` changes that later");
        }

        if (catalog.Omitted.Count > 0) Report($"warning: the last backup lacks {string.Join("; ", catalog.Omitted)}");
        var changes = from topic in topics
                      from added in topic.State.Added
                      let own = topic.Entry.Settings.GetValueOrDefault(added.Key)
                      group topic.State.Name by $"{added.Key}={added.Value}{(own is null ? "" : $" instead of {own}")}";
        foreach (var same in changes)
        {
            Report($"setting {same.Key}, so that retention deletes nothing that is restored, on {Names([.. same])}: "
                + "`actorbroker topics alter` changes that later");
        }
    }

    /// <summary>Validates a new topic, and decides what depends on the cluster.</summary>
    private async Task PrepareAsync(RestoreTopic topic, CancellationToken cancellationToken)
    {
        var (state, entry) = (topic.State, topic.Entry);
        var effective = await admin.PreviewAsync(New(topic, topic.Settings.Checkable), cancellationToken);
        topic.LeavesDisk = RestoreRoom.LeavesDisk(effective.Values);
        state.Added = await new RestoredRetention(folder, entry, io.Clock)
            .ChooseAsync(effective, name => options.Settings.Any(setting => setting.Key == name), cancellationToken);
        state.KeepsOffsets = !options.Renumbers && effective.ContainsKey(LinkNames.Source);
        RequireSameOffsetsForTable(topic);
        state.DeclinesIndex = !state.KeepsOffsets && effective.ContainsKey(KeyNames.Index);
        if (!state.KeepsOffsets && !options.Renumbers) Report($"the offsets of {state.Name} restart at 0: this cluster cannot keep them");
        var (hasDelayed, hasVersions) = state.KeepsOffsets ? default : await DelayedBatches.InspectAsync(folder, entry, cancellationToken);
        if (hasDelayed) Report($"warning: the pending delayed records of {state.Name} are NOT restored");
        if (!state.KeepsOffsets && entry.Partitions.Exists(partition => partition.Erasures.Count > 0))
        {
            Report($"warning: {state.Name} gets back the records that were erased after they were backed up: erase them again");
        }

        if (hasVersions) Report($"warning: the keys of {state.Name} whose records were all deleted restart at version 0");
    }

    private async Task PrepareExistingAsync(RestoreTopic topic, CancellationToken ct) =>
        topic.LeavesDisk = RestoreRoom.LeavesDisk(await admin.DescribeConfigsAsync(topic.State.Name, ct: ct));

    private static NewTopic New(RestoreTopic topic, Dictionary<string, string> settings) =>
        new(topic.State.Name, topic.Entry.Partitions.Count, topic.Replicas, settings);

    private async Task CreateAsync(IReadOnlyList<RestoreTopic> topics, CancellationToken cancellationToken)
    {
        RestoreTopic[] missing = [.. topics.Where(topic => topic.Existing is null)];
        _state.Topics.AddRange(missing.Select(topic => topic.State));
        Save();    // first: the next run refuses an existing topic that is not in the state
        foreach (var topic in missing) await admin.CreateTopicAsync(New(topic, topic.FirstSettings), ct: cancellationToken);
        // A backup taken since an earlier run created the topic may have more partitions.
        foreach (var topic in topics.Where(topic => topic.Existing?.Partitions.Length < topic.Entry.Partitions.Count))
        {
            await admin.AddPartitionsAsync(topic.State.Name, topic.Entry.Partitions.Count, ct: cancellationToken);
        }

        var created = (await admin.ListTopicsAsync(ct: cancellationToken)).ToDictionary(topic => topic.Name, StringComparer.Ordinal);
        foreach (var topic in topics)
        {
            var (name, count) = (topic.State.Name, topic.Entry.Partitions.Count);
            var listed = created.GetValueOrDefault(name);
            var current = listed?.Partitions.Length >= count
                ? listed
                : await TargetTopics.AwaitAsync(admin, name, count, cancellationToken);
            topic.State.Id ??= current.Id;
        }

        Save();
    }

    private async Task WriteAsync(IReadOnlyList<RestoreTopic> topics, CancellationToken cancellationToken)
    {
        foreach (var topic in topics)
        {
            topic.Parts = [.. topic.Entry.Partitions.Select((partition, number) => new PartitionRestore(
                folder.FolderOf(topic.Entry, number), partition,
                new TargetPartition(admin, new TopicPartition(topic.State.Name, number), _state.Producer), _state.Producer)
            {
                SameOffsets = topic.State.KeepsOffsets ? new SameOffsetsRestore(admin, folder, topic, number) : null,
            })];
        }

        PartitionRestore[] parts = [.. topics.SelectMany(topic => topic.Parts)];
        await BoundedParallel.ForEachAsync(
            topics.Where(topic => topic.Existing is not null).SelectMany(topic => topic.Parts), (part, end) => part.ResumeAsync(end),
            cancellationToken);
        await RestoreRoom.RequireForRecordsAsync(admin, topics, cancellationToken);
        var present = parts.Sum(part => part.Resumed);
        if (present > 0) Report($"resuming after {MessageFormat.Count(present, "record")} that an earlier run restored");
        Progress = new CopyProgress(io, parts.Sum(part => part.Stored.Records) - present);
        using var progress = Progress;
        await BoundedParallel.ForEachAsync(parts, (part, end) => part.WriteAsync(Progress.Add, end), cancellationToken);

        // The setting LinkNames.Promotion records where the restored data ends, so that the broker ignores the source cluster's producer
        // IDs before that offset. Only partitions with delayed records need it, because only they are restored with transaction markers,
        // which carry such IDs.
        foreach (var topic in topics.Where(topic => topic.State.KeepsOffsets && topic.Entry.Delayed.Count > 0))
        {
            var id = topic.State.Id ?? (await TargetTopics.DescribeAsync(admin, topic.State.Name, cancellationToken)).Id;
            long[] ends = [.. topic.Parts.Select((part, number) => topic.Entry.Delayed.ContainsKey(number) ? part.SameOffsets!.End : 0)];
            topic.State.Added[LinkNames.Promotion] = new LinkPromotion(id, Guid.Empty, 0, ends).ToString();
        }
    }

    private void Save() => CheckedJson.Write(_statePath, _state, BackupJson.Default.RestoreState);

    private void Report(string line) => Progress.Report(line);

    private static string Names(List<string> names) => $"{string.Join(", ", names.Take(20))}{(names.Count > 20 ? ", …" : "")}";
}
