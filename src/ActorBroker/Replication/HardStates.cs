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
/// <para>A corrupt file is renamed to <c>hard.states.damaged</c>. While that exists, only the actors whose state may have been in the
/// corrupt part fail to recover.</para>
/// </remarks>
internal sealed class HardStates : IDisposable
{
    public const string FileName = "hard.states";

    /// <summary>Less growth than this is not worth a compaction.</summary>
    private const long GrowthBytesMin = ByteSizes.MiB;

    private readonly NodeStorage _storage;
    private readonly HashSet<string> _doubtful = [];
    private readonly HashSet<string> _released = [];
    private Dictionary<string, List<StateEvent>> _states;
    private ILogFile? _file;
    private long _end;
    private long _compactAt;

    private HardStates(NodeStorage storage)
    {
        _storage = storage;
        var path = PathIn(storage);
        var bytes = storage.Files.ReadAll(path);
        var content = bytes is null ? null : HardStatesFile.Read(bytes);
        if (content is { DamagedAt: >= 0 })
        {
            storage.Files.Rename(path, DamagedPath);    // it is read from there until a new file exists
        }

        if (storage.Files.ReadAll(DamagedPath) is { } damaged)
        {
            Damage = HardStatesFile.Read(damaged);
            content ??= Damage;
            _doubtful = [.. StatesOf(Damage.Events).Values.Select(state => state[^1]).Where(last => last.Position < Damage.DoubtfulBefore)
                .Select(last => last.Id)];
        }

        _states = StatesOf(content?.Events ?? []);
    }

    /// <summary>The corrupt file that was set aside, if any.</summary>
    public HardStatesFile? Damage { get; }

    /// <summary>Called for a disk error that loses no state, and that no writer learns of.</summary>
    public Action<LogIOException>? CompactionFailed { get; set; }

    public string DamagedPath => PathIn(_storage) + ".damaged";

    /// <summary>Reads the file. It is not changed before the first <see cref="Write"/>, unless it is damaged.</summary>
    public static HardStates Open(NodeStorage storage) => new(storage);

    public static string PathIn(NodeStorage storage) => Path.Combine(storage.MetadataFolder, FileName);

    /// <summary>The topic that each partition folder last belonged to, according to the stored states. Read-only, and safe while the file
    /// is in use.</summary>
    public static Dictionary<string, Guid> TopicsOfFolders(NodeStorage storage) =>
        TopicsOfFolders(HardStatesFile.Read(storage.Files.ReadAll(PathIn(storage))).Events.Select(each => each.Id));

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
    /// <returns>Null for other states, and for all if the file is or was damaged, because they may have been superseded.</returns>
    public static Dictionary<string, byte[]?> ReadPassivated(NodeStorage storage)
    {
        var file = HardStatesFile.Read(storage.Files.ReadAll(PathIn(storage)));
        var isIntact = file.DamagedAt < 0 && !storage.Files.FileExists(PathIn(storage) + ".damaged");
        return StatesOf(file.Events).Values.Select(state => state[^1])
            .ToDictionary(last => last.Id, last => isIntact && last.Manifest == PassivatedState.Manifest ? last.Payload : null);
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
            events.Add(new StateEvent(id, last + 1, IsWhole: true, SerializerId: 0, PassivatedState.Manifest, bytes));
        }

        if (events.Count > 0)
        {
            Write(events);
        }
    }

    /// <summary>A copy of an actor's events, from its last complete state on.</summary>
    /// <exception cref="LogCorruptException">Some of its events may have been in the corrupt part.</exception>
    public IReadOnlyList<StateEvent> Find(string id)
    {
        var isKnown = _states.TryGetValue(KeyOf(id), out var state);
        if (Damage is not null && (_doubtful.Contains(id) || (!isKnown && _storage.Files.FolderExists(_storage.LogFolderOf(id)))))
        {
            throw new LogCorruptException(
                DamagedPath, Damage.DamagedAt,
                $"the hard state of {id} may have been there. To continue with the remaining state, delete this file");
        }

        return !isKnown ? FormerStateFile.Read(_storage, id) : state![0].Id == id ? [.. state] : [];
    }

    /// <summary>Makes events durable, with one flush for all. After a failure none of them counts.</summary>
    public void Write(IReadOnlyCollection<StateEvent> events)
    {
        if (_file is null || _end >= _compactAt)
        {
            Compact();
        }

        var taken = events.Where(each => !each.IsWhole && !_states.ContainsKey(KeyOf(each.Id)))
            .SelectMany(each => FormerStateFile.Read(_storage, each.Id));
        using var buffer = new MemoryStream();
        var placed = HardStatesFile.Append(buffer, [.. taken, .. events], _end, write: _end);
        try
        {
            _file!.Write(buffer.GetBuffer().AsSpan(0, (int)buffer.Length), _end);
            _file.Flush();
        }
        catch (LogIOException)
        {
            DropFailedWrite();
            throw;
        }

        _end += buffer.Length;
        foreach (var each in placed)
        {
            Apply(_states, each);
            _released.Remove(each.Id);
        }
    }

    /// <summary>Compacts the file to one state per actor, so that later corruption affects few of them.</summary>
    public void Close()
    {
        if (_file is not null)
        {
            Compact();
            Dispose();
        }
    }

    /// <summary>Closes the file. The next write recreates it.</summary>
    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    /// <summary>The next process must not read a vote from the page cache that never reached the disk.</summary>
    private void DropFailedWrite()
    {
        try
        {
            _file!.SetLength(_end);
        }
        catch (LogIOException cause)
        {
            CompactionFailed?.Invoke(cause);
        }

        Dispose();
    }

    /// <summary>Replaces the file with one that omits superseded events and deleted partitions.</summary>
    private void Compact()
    {
        var (files, path) = (_storage.Files, PathIn(_storage));
        var folders = files.ListFolders(_storage.PartitionsFolder).ToHashSet();

        // A state without a folder stays until it is released: it may be all that shows that the replica has lost its log.
        var kept = _states.Where(state => state.Key == NodeStorage.MetadataId || !_released.Contains(state.Value[0].Id)
            || folders.Contains(Path.GetFileName(_storage.LogFolderOf(state.Value[0].Id)))).ToList();
        var (bytes, placed) = HardStatesFile.Write(kept.SelectMany(state => state.Value));
        try
        {
            files.CreateFolder(_storage.MetadataFolder);
            files.Replace(path + ".new", bytes);
        }
        catch (LogIOException cause) when (_file is not null)
        {
            CompactionFailed?.Invoke(cause);
            _compactAt += GrowthBytesMin;    // the old file is intact, and small writes may still fit
            return;
        }

        Dispose();
        files.Rename(path + ".new", path);
        files.FlushFolder(_storage.MetadataFolder);
        _file = files.Open(path);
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
        (_end, _compactAt) = (bytes.Length, (2L * bytes.Length) + GrowthBytesMin);
    }

    private static Dictionary<string, List<StateEvent>> StatesOf(IEnumerable<StateEvent> events)
    {
        var states = new Dictionary<string, List<StateEvent>>();
        foreach (var each in events)
        {
            Apply(states, each);
        }

        return states;
    }

    private static void Apply(Dictionary<string, List<StateEvent>> states, StateEvent next)
    {
        var key = KeyOf(next.Id);
        if (!states.TryGetValue(key, out var state) || state[0].Id != next.Id)
        {
            states[key] = [next];
        }
        else
        {
            next = next with { Id = state[0].Id };    // share the string, so that the copy is collected
            state.RemoveRange(0, next.IsWhole ? state.Count : 0);
            state.Add(next);
        }
    }

    /// <summary>One key per folder: if two topics have used it, the later one wins.</summary>
    private static string KeyOf(string id) => id.LastIndexOf(NodeStorage.TopicMark) is > 0 and var end ? id[..end] : id;
}
