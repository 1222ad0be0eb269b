using ActorBroker.Storage;

namespace ActorBroker.Replication;

/// <summary>What the two copies of <see cref="HardStates"/> hold together. Reading changes nothing on the disk.</summary>
/// <remarks>A state that neither copy has intact is replaced by a <see cref="LostManifest"/> event, because an older state would let its
/// replica vote twice in a term.</remarks>
internal sealed class StoredHardStates
{
    /// <summary>The event that stands for a lost state. It is replayed as <see cref="ReplicaState.Lost"/>.</summary>
    public const string LostManifest = "lost-1";

    private readonly NodeStorage _storage;

    private StoredHardStates(NodeStorage storage, HardStatesFile? content)
    {
        _storage = storage;
        if (content is null)
        {
            return;
        }

        (States, Generation, End) = (StatesOf(content.Events), content.Generation, content.End);
        if (content.DamagedAt >= 0)
        {
            MarkLost(content);
        }
    }

    /// <summary>Each actor's events from its last complete state on, by <see cref="KeyOf"/>.</summary>
    public Dictionary<string, List<StateEvent>> States { get; } = [];

    public long Generation { get; }

    /// <summary>The position after the last valid event.</summary>
    public long End { get; }

    /// <summary>The copies differ or are incomplete, which a crash explains unless there is <see cref="Damage"/>.</summary>
    public bool NeedsRewrite { get; private set; }

    /// <summary>The files end inside an event. That is an interrupted write, or the place where both were cut off.</summary>
    public bool IsTorn { get; private set; }

    public HardStatesDamage? Damage { get; private set; }

    public static StoredHardStates Read(NodeStorage storage)
    {
        var (first, second) = (storage.Files.ReadAll(HardStates.PathIn(storage)), storage.Files.ReadAll(HardStates.CopyPathIn(storage)));
        if ((first ?? second) is null)
        {
            return new(storage, content: null);
        }

        var content = HardStatesFile.Read(first, second);
        var stored = new StoredHardStates(storage, content)
        {
            IsTorn = content.End < Math.Max(first?.Length ?? 0, second?.Length ?? 0),
            NeedsRewrite = !first.AsSpan().SequenceEqual(second) || content.DamagedAt >= 0 || content.End != first?.Length,
        };
        if (stored.NeedsRewrite)
        {
            var damage = content.DamagedAt >= 0
                ? new HardStatesDamage(HardStates.PathIn(storage), content.DamagedAt)
                : DamageOf(first, HardStates.PathIn(storage)) ?? DamageOf(second, HardStates.CopyPathIn(storage));
            var lost = stored.States.Values.Count(state => state[^1].Manifest == LostManifest);
            stored.Damage = damage is null ? null : damage with { LostStates = lost };
        }

        return stored;
    }

    /// <summary>The states in a file that the caller has read.</summary>
    public static StoredHardStates Of(NodeStorage storage, HardStatesFile content) => new(storage, content);

    public static StateEvent LostStateOf(string id) => new(id, SequenceNr: 1, IsSnapshot: true, SerializerId: 0, LostManifest, []);

    /// <summary>One key per folder: if two topics have used it, the later one wins.</summary>
    public static string KeyOf(string id) => id.LastIndexOf(NodeStorage.TopicMark) is > 0 and var end ? id[..end] : id;

    public static void Apply(Dictionary<string, List<StateEvent>> states, StateEvent next)
    {
        var key = KeyOf(next.Id);
        if (!states.TryGetValue(key, out var state) || state[0].Id != next.Id)
        {
            states[key] = [next];
        }
        else
        {
            next = next with { Id = state[0].Id };    // share the string, so that the copy is collected
            state.RemoveRange(0, next.IsSnapshot ? state.Count : 0);
            state.Add(next);
        }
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

    private static HardStatesDamage? DamageOf(byte[]? copy, string path) =>
        copy is not null && HardStatesFile.Read(copy).DamagedAt is >= 0 and var position ? new HardStatesDamage(path, position) : null;

    /// <summary>Marks the states that a damaged event may have superseded, and those of the logs that have none.</summary>
    public void MarkLost(HardStatesFile damaged)
    {
        var superseded = StatesOf(damaged.Events).Values.Select(state => state[^1])
            .Where(last => last.Position < damaged.PossiblyStaleBefore).Select(last => last.Id)
            .Where(id => States.GetValueOrDefault(KeyOf(id))?[0].Id == id);
        var missing = IdsOfLogs().Where(id => States.GetValueOrDefault(KeyOf(id))?[0].Id != id);
        foreach (var id in superseded.Concat(missing).ToArray())
        {
            Apply(States, LostStateOf(id));
        }
    }

    private IEnumerable<string> IdsOfLogs()
    {
        yield return NodeStorage.MetadataId;
        foreach (var folder in _storage.Files.ListFolders(_storage.PartitionsFolder).Where(name => PartitionFolder.NumberOf(name) >= 0))
        {
            if (FolderTopic.Read(_storage.Files, Path.Combine(_storage.PartitionsFolder, folder)) is { } topic)
            {
                yield return NodeStorage.PersistenceIdOf(folder, topic);
            }
        }
    }
}

/// <summary>The first damaged byte of a file of <see cref="HardStates"/>.</summary>
/// <param name="LostStates">How many replicas have no intact state in either copy.</param>
internal sealed record HardStatesDamage(string Path, long DamagedAt, int LostStates = 0);
