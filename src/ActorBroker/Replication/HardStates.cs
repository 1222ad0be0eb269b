using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Storage;

namespace ActorBroker.Replication;

/// <summary>Hard state of all persistent actors of a node, votes and terms, in one file that is only appended to: thousands that change at once need one
/// flush. All of it is in memory, too, since it is little for each.</summary>
/// <remarks>
/// <para>Owner: the <see cref="StateJournal"/>; blocks. Every method throws <see cref="LogIOException"/> when the disk refuses.</para>
/// <para>The file lies with the metadata, without which a node's partitions are of no use either. It is made anew by the first write, when it has
/// grown to twice its size, and after a failure, when nobody knows what is in it.</para>
/// <para>Damage is set aside in <c>hard.states.damaged</c>. While that is there, actors whose state may have been in the damaged part are refused, and
/// no others.</para>
/// </remarks>
internal sealed class HardStates : IDisposable
{
    public const string FileName = "hard.states";

    /// <summary>A smaller file is not worth the work.</summary>
    private const long GrowthBytesMin = ByteSizes.MiB;

    private readonly NodeStorage _storage;
    private readonly HashSet<string> _doubtful = [];
    private readonly HashSet<string> _released = [];
    private Dictionary<string, List<StateEvent>> _states;
    private ILogFile? _file;
    private long _end;
    private long _renewAt;

    private HardStates(NodeStorage storage)
    {
        _storage = storage;
        var path = PathIn(storage);
        var bytes = storage.Files.ReadAll(path);
        var content = bytes is null ? null : HardStatesFile.Read(bytes);
        if (content is { DamagedAt: >= 0 })
        {
            storage.Files.Rename(path, DamagedPath);    // it counts until there is another one
        }

        if (storage.Files.ReadAll(DamagedPath) is { } damaged)
        {
            Damage = HardStatesFile.Read(damaged);
            content ??= Damage;
            _doubtful = [.. StatesOf(Damage.Events).Values.Select(state => state[^1]).Where(last => last.Position < Damage.DoubtfulBefore).Select(last => last.Id)];
        }

        _states = StatesOf(content?.Events ?? []);
    }

    /// <summary>What is set aside because it is damaged; null: nothing.</summary>
    public HardStatesFile? Damage { get; }

    /// <summary>Called for a disk error that loses no state, and that no writer learns of.</summary>
    public Action<LogIOException>? CompactionFailed { get; set; }

    public string DamagedPath => PathIn(_storage) + ".damaged";

    /// <summary>Reads the file. It is not changed before the first <see cref="Write"/>, unless it is damaged.</summary>
    public static HardStates Open(NodeStorage storage) => new(storage);

    public static string PathIn(NodeStorage storage) => Path.Combine(storage.MetadataFolder, FileName);

    /// <summary>Which topic each partition's folder was for when this node last took part in it, as a member of its cluster. Only reads, also while the file is in use.</summary>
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

    /// <summary>The events of an actor, from the last whole state on; a list of the caller's own.</summary>
    /// <exception cref="LogCorruptException">There may have been others, which are damaged.</exception>
    public IReadOnlyList<StateEvent> Find(string id)
    {
        var isKnown = _states.TryGetValue(KeyOf(id), out var state);
        if (Damage is not null && (_doubtful.Contains(id) || (!isKnown && _storage.Files.FolderExists(_storage.LogFolderOf(id)))))
        {
            throw new LogCorruptException(
                DamagedPath, Damage.DamagedAt, $"the hard state of {id} may have been there. To continue with the remaining state, delete this file");
        }

        return !isKnown ? FormerStateFile.Read(_storage, id) : state![0].Id == id ? [.. state] : [];
    }

    /// <summary>Makes events durable, with one flush for all. After a failure none of them counts.</summary>
    public void Write(IReadOnlyCollection<StateEvent> events)
    {
        if (_file is null || _end >= _renewAt)
        {
            Renew();
        }

        var taken = events.Where(each => !each.IsWhole && !_states.ContainsKey(KeyOf(each.Id))).SelectMany(each => FormerStateFile.Read(_storage, each.Id));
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
            Note(_states, each);
            _released.Remove(each.Id);
        }
    }

    /// <summary>Leaves one state for each, so that damage to the file is damage to few.</summary>
    public void Close()
    {
        if (_file is not null)
        {
            Renew();
            Dispose();
        }
    }

    /// <summary>Gives the file back. The next write makes it anew.</summary>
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

    /// <summary>Writes a new file, without what is void and without partitions that are not here any more, and puts it in the old one's place.</summary>
    private void Renew()
    {
        var (files, path) = (_storage.Files, PathIn(_storage));
        var folders = files.ListFolders(_storage.PartitionsFolder).ToHashSet();

        // A state without a folder stays until it is released: it may be all that shows that the replica has lost its log.
        var living = _states.Where(state => state.Key == NodeStorage.MetadataId || !_released.Contains(state.Value[0].Id)
            || folders.Contains(Path.GetFileName(_storage.LogFolderOf(state.Value[0].Id)))).ToList();
        var (bytes, placed) = HardStatesFile.Write(living.SelectMany(state => state.Value));
        try
        {
            files.CreateFolder(_storage.MetadataFolder);
            files.Replace(path + ".new", bytes);
        }
        catch (LogIOException cause) when (_file is not null)
        {
            CompactionFailed?.Invoke(cause);
            _renewAt += GrowthBytesMin;    // the old one is as it was, and may have room for what is small
            return;
        }

        Dispose();
        files.Rename(path + ".new", path);
        files.FlushFolder(_storage.MetadataFolder);
        _file = files.Open(path);
        _states = living.Count == _states.Count ? _states : new(living);
        var next = 0;
        foreach (var (_, events) in living)
        {
            for (var i = 0; i < events.Count; i++)
            {
                events[i] = placed[next++];
            }
        }

        _released.RemoveWhere(id => !_states.TryGetValue(KeyOf(id), out var state) || state[0].Id != id);
        (_end, _renewAt) = (bytes.Length, (2L * bytes.Length) + GrowthBytesMin);
    }

    private static Dictionary<string, List<StateEvent>> StatesOf(IEnumerable<StateEvent> events)
    {
        var states = new Dictionary<string, List<StateEvent>>();
        foreach (var each in events)
        {
            Note(states, each);
        }

        return states;
    }

    private static void Note(Dictionary<string, List<StateEvent>> states, StateEvent next)
    {
        var key = KeyOf(next.Id);
        if (!states.TryGetValue(key, out var state) || state[0].Id != next.Id)
        {
            states[key] = [next];
        }
        else
        {
            next = next with { Id = state[0].Id };    // the copy dies young
            state.RemoveRange(0, next.IsWhole ? state.Count : 0);
            state.Add(next);
        }
    }

    /// <summary>One for each folder: of two topics that had it, the later one counts.</summary>
    private static string KeyOf(string id) => id.LastIndexOf(NodeStorage.TopicMark) is > 0 and var end ? id[..end] : id;
}
