using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Publishes the changes of one run of a source, and keeps each table's topic equal to the table when its definition
/// changes.</summary>
internal record ChangeCapture(ConnectorContext Context, CaptureSettings Settings, ChangeRecords Records, SourceProgress Progress)
{
    private static readonly StateEntry<string?> Encoding = new("encoding", StateFormat.Text);

    /// <summary>By the name or pattern of each requested snapshot, the token of the last request.</summary>
    private static readonly StateFamily<string?> Requests = new("request ", StateFormat.Text);

    public ColumnHistory History { get; } = new(Settings, new FieldRules(Context.Settings), Records, Progress, Context.Clock);

    public SourceAlarms Alarms { get; } = new(Context.Name, Records, Progress);

    public MovedRows Moves => field ??= new(new(Context.Settings), Records, Alarms);

    public KnownTables KnownTables => field ??= new(Context.OffsetsId, Progress, HasTableIds);

    public HiddenColumns HiddenColumns => field ??= new(new(Context.Settings), Settings, Progress, KnownTables, Masks);

    public MaskEntries Masks => field ??= new(new(Context.Settings));

    public FilterColumns FilterColumns => field ??= new(Context.Settings, Progress);

    public ColumnGuards Guards => field ??= new(this);

    public TableAdmission Admission => field ??= new(this);

    public LostPartitions Partitions => field ??= new(this);

    public SnapshotWaits Waits => field ??= new(Progress, Clock);

    public TimeProvider Clock => Context.Clock;

    protected virtual bool HasTableIds => true;

    protected virtual bool HasPartitions => false;

    /// <summary>Change path 3/10, where all database sources join: follows the table's definition. Next:
    /// <see cref="ChangeRecords.Add"/>.</summary>
    public void Add(in Change change)
    {
        if (change.Operation != "t") DetectKeyChange(change.Table, change.Origin);
        var headers = History.Adopt(change.Table);
        var replacesRow = change.Operation is "u" or "r" && Moves.CanMove(change.Table)
            && (change.Operation == "u" || Progress[change.Table].IsRepeated);
        if (replacesRow) Moves.Add(Progress.Batch, change, headers);
        else Records.Add(Progress.Batch, change, headers);
    }

    /// <summary>Handles a change in how the table's keys are serialized, after which new records would not replace the earlier ones. Call
    /// it before adding a record whose key may be serialized differently.</summary>
    /// <returns>Whether the keys have changed.</returns>
    public bool DetectKeyChange(SourceTable table, in ChangeOrigin origin)
    {
        if (History.KeepsKeys(table)) return false;
        Invalidate(table);
        History.Adopt(table);
        if (!RepeatsSnapshots(table)) return true;
        Truncate(table, origin);
        Progress[table] = Progress[table] with { IsRepeated = false };
        return true;
    }

    /// <summary>Records that the topic has rows that no later record would replace or delete. The next snapshot truncates them.</summary>
    public void Invalidate(SourceTable table)
    {
        Progress[table] = (RepeatsSnapshots(table) ? Progress[table].Repeated() : Progress[table]) with { IsStale = true, After = null };
        if (!RepeatsSnapshots(table)) Alarms.RaiseStaleKeys(table);
    }

    /// <summary>Schedules a truncate event and a snapshot, whatever <c>on-schema-change</c> says.</summary>
    public void ReadAgain(SourceTable table) => Progress[table] = Progress[table].Repeated() with { IsStale = true };

    /// <summary>Call it when a table's capture begins. Its topic may have rows from before a reset, which were deleted since.</summary>
    /// <param name="isRead">Whether the table gets a snapshot. Without one, such rows are a known loss.</param>
    /// <returns>Whether the snapshot must begin with a truncate event.</returns>
    public bool TakeEarlierRows(SourceTable table, bool isRead)
    {
        var topic = Records.TopicOf(table);
        var (isInherited, isPrefilled) = (Progress[WrittenTopics.Inherited[topic]], Progress[WrittenTopics.Prefilled[topic]]);
        (Progress[WrittenTopics.Inherited[topic]], Progress[WrittenTopics.Prefilled[topic]]) = (false, false);
        if (table.IsOutbox) return false;
        if (isInherited && !isRead) Alarms.RaiseForAll([table], LossCause.Reset, "their topics have rows from before a reset");
        return isRead && (isInherited || isPrefilled);
    }

    /// <summary>Removes a table's rows from its sinks before they are read again.</summary>
    public void Truncate(SourceTable table, in ChangeOrigin origin)
    {
        Check.That(table.Id != 0);
        Add(new(table, origin, "t"));
        Alarms.Clear(table);
        if (HasPartitions) Partitions.OnTruncateEvent(table);

        // The truncate event also removes the rows of other tables that are routed to the same topic, so they are read again. Tables
        // without a key are left out, because their snapshot would begin with another truncate event.
        foreach (var other in Records.TablesSharingTopic(table).Where(other => other.HasKey && RepeatsSnapshots(other)))
        {
            Progress[other] = Progress[other] with { IsDone = false, IsRepeated = true, After = null };
        }
    }

    /// <summary>Whether a table is read again when its columns change. An outbox table never is, because reading it again would publish its
    /// events twice.</summary>
    public bool RepeatsSnapshots(SourceTable table) => Settings.RepeatsSnapshots && !table.IsOutbox;

    /// <summary>Records the column names and types with which a table's changes arrive.</summary>
    /// <returns>Whether they have changed, and the table now awaits a snapshot.</returns>
    public bool RecordShape(SourceTable table, string shape)
    {
        var at = Progress[table];
        if (at.Shape == shape) return false;
        var repeats = RepeatsSnapshots(table);
        Progress[table] = at with { Shape = shape, After = null, IsDone = at.IsDone && !repeats, IsRepeated = at.IsRepeated || at.IsDone };
        return repeats;
    }

    /// <summary>Refuses a change of the encoding. It would give a row other key bytes, so the row would move to another partition, and
    /// compaction would not remove its earlier records.</summary>
    public static void ThrowIfEncodingChanged(string connector, CaptureSettings settings, SourceProgress progress, bool hasStarted)
    {
        var before = progress[Encoding] ?? CaptureSettings.DefaultEncoding;
        progress[Encoding] = settings.Encoding;
        if (!hasStarted || before == settings.Encoding) return;
        throw new ConnectorException(
            $"the connector has written {before}, and encoding={settings.Encoding} would change its keys: create another connector, or "
            + $"run `actorbroker connect offsets {connector} --reset --set encoding={settings.Encoding}`");
    }

    /// <summary>A request stays in the settings, so its token is stored, and accepted only once. Tokens from before an offset reset are
    /// ignored.</summary>
    /// <returns>The names and patterns of the tables to read again.</returns>
    public List<string> TakeSnapshotRequests(bool isFirstStart)
    {
        Progress.Retain(Requests, Settings.SnapshotRequests.Keys);
        var requests = Settings.SnapshotRequests.Where(request => Progress[Requests[request.Key]] != request.Value).ToList();
        foreach (var (name, token) in requests) Progress[Requests[name]] = token;
        return isFirstStart ? [] : requests.ConvertAll(request => request.Key);
    }
}
