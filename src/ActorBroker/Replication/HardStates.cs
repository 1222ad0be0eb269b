using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Storage;

namespace ActorBroker.Replication;

/// <summary>The Raft hard states (terms and votes) of all of a node's replicas, in one append-only file, so that thousands of changes share
/// one flush. The states are small, and are also kept in memory.</summary>
/// <remarks>
/// <para>Owner: the <see cref="StateJournal"/>. Every method blocks, and throws <see cref="LogIOException"/> on a disk error.</para>
/// <para>The file is in the metadata folder, without which a node's partitions are unusable anyway. It is compacted at the first write,
/// when it has doubled in size, and after a failure, which leaves its content unknown.</para>
/// <para>No other node knows a replica's vote, so the file is kept twice. A write counts when both copies have it, and each copy repairs
/// the other: see <see cref="StoredHardStates"/>.</para>
/// </remarks>
internal sealed class HardStates : IDisposable
{
    public const string FileName = "hard.states";

    /// <summary>Less growth than this is not worth a compaction.</summary>
    private const long GrowthBytesMin = ByteSizes.MiB;

    private readonly NodeStorage _storage;
    /// <summary>The persistence IDs of replicas that the node no longer holds. Compaction drops their states once their folders are
    /// gone.</summary>
    private readonly HashSet<string> _released = [];
    private readonly List<ILogFile> _copies = [];
    private Dictionary<string, List<StateEvent>> _states;
    private bool _needsRewrite;
    private long _generation;
    private long _end;
    private long _compactAt;

    private HardStates(NodeStorage storage)
    {
        var stored = StoredHardStates.Read(storage);
        (_storage, _states, Damage) = (storage, stored.States, stored.Damage);
        (_needsRewrite, _generation, _end) = (stored.NeedsRewrite, stored.Generation, stored.End);
        storage.HadTornJournal |= stored.IsTorn;
    }

    /// <summary>What was found when the files were opened; null if they were intact.</summary>
    public HardStatesDamage? Damage { get; }

    /// <summary>Called for a disk error that loses no state, and that no writer learns of.</summary>
    public Action<LogIOException>? CompactionFailed { get; set; }

    /// <summary>The size of both copies together.</summary>
    public long SizeInBytes => 2 * _end;

    /// <summary>Reads the files. They are not changed before the first <see cref="Write"/> or <see cref="Repair"/>.</summary>
    public static HardStates Open(NodeStorage storage) => new(storage);

    public static string PathIn(NodeStorage storage) => Path.Combine(storage.MetadataFolder, FileName);

    public static string CopyPathIn(NodeStorage storage) => PathIn(storage) + ".copy";

    /// <summary>The topic that each partition folder last belonged to, according to the stored states. Read-only, and safe while the file
    /// is in use.</summary>
    public static Dictionary<string, Guid> TopicsOfFolders(NodeStorage storage) =>
        TopicsOfFolders(StoredHardStates.Read(storage).States.Values.Select(state => state[0].Id));

    public static Dictionary<string, Guid> TopicsOfFolders(IEnumerable<string> persistenceIds)
    {
        var topics = new Dictionary<string, Guid>();
        foreach (var id in persistenceIds)
        {
            if (NodeStorage.PartitionOf(id) is var (folder, topic))
            {
                topics[folder] = topic;
            }
        }

        return topics;
    }

    /// <summary>The last state of each persistence ID, if it is a passivated one. Only reads, also while the file is in use.</summary>
    /// <returns>Null for other states.</returns>
    public static Dictionary<string, byte[]?> ReadPassivated(NodeStorage storage) => PassivatedOf(StoredHardStates.Read(storage).States);

    /// <summary>As <see cref="ReadPassivated"/>, from memory.</summary>
    public Dictionary<string, byte[]?> Passivated() => PassivatedOf(_states);

    /// <summary>Rewrites both copies if they differed when they were read.</summary>
    public void Repair()
    {
        if (_needsRewrite)
        {
            Compact();
        }
    }

    /// <summary>Reads both copies back, and rewrites them from memory if one is not as it was written.</summary>
    /// <returns>Null if they were intact.</returns>
    public HardStatesDamage? Scrub()
    {
        Repair();
        var stored = StoredHardStates.Read(_storage);
        if (!stored.NeedsRewrite && (stored.Generation, stored.End) == (_generation, _end))
        {
            return null;
        }

        Compact();
        return (stored.Damage ?? new HardStatesDamage(PathIn(_storage), stored.End)) with { LostStates = 0 };
    }

    /// <summary>See <see cref="WritePassivatedStates"/>.</summary>
    public void WritePassivated(IEnumerable<(string Id, byte[]? Bytes)> states)
    {
        List<StateEvent> events = [];
        foreach (var (id, bytes) in states)
        {
            if (bytes is null)
            {
                _released.Add(id);
                continue;
            }

            var last = _states.TryGetValue(KeyOf(id), out var state) ? state[^1].SequenceNr : 0;
            events.Add(new StateEvent(id, last + 1, IsSnapshot: true, SerializerId: 0, PassivatedState.Manifest, bytes));
        }

        if (events.Count > 0)
        {
            Write(events);
        }
    }

    /// <summary>A copy of an actor's events, from its last complete state on.</summary>
    public IReadOnlyList<StateEvent> Find(string id) =>
        _states.TryGetValue(KeyOf(id), out var state) && state[0].Id == id ? [.. state] : [];

    /// <summary>Makes events durable, with one flush per copy for all. After a failure none of them counts.</summary>
    public void Write(IReadOnlyCollection<StateEvent> events)
    {
        if (_copies.Count == 0 || _end >= _compactAt)
        {
            Compact();
        }

        using var buffer = new MemoryStream();
        var placed = HardStatesFile.Append(buffer, events, _end, write: _end, _generation);
        try
        {
            // Both writes come first, so that a journaling file system can commit them together.
            _copies.ForEach(copy => copy.Write(buffer.GetBuffer().AsSpan(0, (int)buffer.Length), _end));
            _copies.ForEach(copy => copy.Flush());
        }
        catch (LogIOException)
        {
            DropFailedWrite();
            throw;
        }

        _end += buffer.Length;
        foreach (var each in placed)
        {
            StoredHardStates.Apply(_states, each);
            _released.Remove(each.Id);
        }
    }

    /// <summary>Compacts the file to one state per actor, so that later corruption affects few of them.</summary>
    public void Close()
    {
        if (_copies.Count > 0)
        {
            Compact();
            Dispose();
        }
    }

    /// <summary>Closes the files. The next write recreates them.</summary>
    public void Dispose()
    {
        _copies.ForEach(copy => copy.Dispose());
        _copies.Clear();
    }

    private static Dictionary<string, byte[]?> PassivatedOf(Dictionary<string, List<StateEvent>> states) => states.Values
        .Select(state => state[^1]).ToDictionary(last => last.Id, last => last.Manifest == PassivatedState.Manifest ? last.Payload : null);

    private static string KeyOf(string id) => StoredHardStates.KeyOf(id);

    /// <summary>Truncates the failed write, so that the next process cannot read from the page cache a vote that never reached the
    /// disk.</summary>
    private void DropFailedWrite()
    {
        foreach (var copy in _copies)
        {
            try
            {
                copy.SetLength(_end);
            }
            catch (LogIOException cause)
            {
                CompactionFailed?.Invoke(cause);
            }
        }

        _needsRewrite = true;
        Dispose();
    }

    /// <summary>Replaces the files with ones that omit superseded events and deleted partitions.</summary>
    private void Compact()
    {
        var files = _storage.Files;
        string[] paths = [PathIn(_storage), CopyPathIn(_storage)];
        var folders = files.ListFolders(_storage.PartitionsFolder).ToHashSet();

        // A state without a folder stays until it is released: it may be all that shows that the replica has lost its log.
        var kept = _states.Where(state => state.Key == NodeStorage.MetadataId || !_released.Contains(state.Value[0].Id)
            || folders.Contains(Path.GetFileName(_storage.LogFolderOf(state.Value[0].Id)))).ToList();
        var (bytes, placed) = HardStatesFile.Write(kept.SelectMany(state => state.Value), _generation + 1);
        try
        {
            files.CreateFolder(_storage.MetadataFolder);
            Array.ForEach(paths, path => files.Replace(path + ".new", bytes));
        }
        catch (LogIOException cause) when (_copies.Count > 0)
        {
            CompactionFailed?.Invoke(cause);
            _compactAt += GrowthBytesMin;    // the old files are intact, and small writes may still fit
            return;
        }

        Dispose();
        (_generation, _needsRewrite) = (_generation + 1, true);
        Install(paths);
        _states = kept.Count == _states.Count ? _states : new(kept);
        var next = 0;
        foreach (var (_, events) in kept)
        {
            for (var i = 0; i < events.Count; i++)
            {
                events[i] = placed[next++];
            }
        }

        _released.RemoveWhere(id => !_states.TryGetValue(KeyOf(id), out var state) || state[0].Id != id);
        (_end, _compactAt, _needsRewrite) = (bytes.Length, (2L * bytes.Length) + GrowthBytesMin, false);
    }

    /// <summary>Puts the compacted files in place, and opens both or neither.</summary>
    private void Install(string[] paths)
    {
        var files = _storage.Files;
        try
        {
            Array.ForEach(paths, path => files.Rename(path + ".new", path));
            files.FlushFolder(_storage.MetadataFolder);
            Array.ForEach(paths, path => _copies.Add(files.Open(path)));
        }
        catch (LogIOException)
        {
            Dispose();
            throw;
        }
    }
}
