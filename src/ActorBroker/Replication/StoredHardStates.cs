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

    private StoredHardStates(NodeStorage storage)
    {
        _storage = storage;
        var (first, second) = (storage.Files.ReadAll(HardStates.PathIn(storage)), storage.Files.ReadAll(HardStates.CopyPathIn(storage)));
        var setAside = storage.Files.ReadAll(SetAsidePathIn(storage)) is { } bytes ? HardStatesFile.Read(bytes) : null;
        var content = (first ?? second) is null ? setAside : HardStatesFile.Read(first, second);
        if (content is null)
        {
            return;
        }

        (States, Generation, End) = (StatesOf(content.Events), content.Generation, content.End);
        IsTorn = content.End < Math.Max(first?.Length ?? 0, second?.Length ?? 0);
        NeedsRewrite = !first.AsSpan().SequenceEqual(second) || content.DamagedAt >= 0 || content.End != first?.Length
            || setAside is not null;
        if (content.DamagedAt >= 0)
        {
            Damage = new HardStatesDamage(HardStates.PathIn(storage), content.DamagedAt);
            MarkLost(content);
        }
        else if (NeedsRewrite)
        {
            Damage = DamageOf(first, HardStates.PathIn(storage)) ?? DamageOf(second, HardStates.CopyPathIn(storage));
        }

        if (setAside is not null)
        {
            Damage ??= new HardStatesDamage(SetAsidePathIn(storage), setAside.DamagedAt);
            MarkLost(setAside);
        }

        Damage = Damage is null ? null : Damage with { LostStates = States.Values.Count(state => state[^1].Manifest == LostManifest) };
    }

    /// <summary>Each actor's events from its last complete state on, by <see cref="KeyOf"/>.</summary>
    public Dictionary<string, List<StateEvent>> States { get; } = [];

    public long Generation { get; }

    /// <summary>The position after the last valid event.</summary>
    public long End { get; }

    /// <summary>The copies differ or are incomplete, which a crash explains unless there is <see cref="Damage"/>.</summary>
    public bool NeedsRewrite { get; }

    /// <summary>The files end inside an event. That is an interrupted write, or the place where both were cut off.</summary>
    public bool IsTorn { get; }

    public HardStatesDamage? Damage { get; }

    public static StoredHardStates Read(NodeStorage storage) => new(storage);

    /// <summary>Releases up to 1.2.0 renamed a damaged file to this, and waited for an operator.</summary>
    public static string SetAsidePathIn(NodeStorage storage) => HardStates.PathIn(storage) + ".damaged";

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
    private void MarkLost(HardStatesFile damaged)
    {
        var superseded = StatesOf(damaged.Events).Values.Select(state => state[^1])
            .Where(last => last.Position < damaged.PossiblyStaleBefore).Select(last => last.Id)
            .Where(id => States.GetValueOrDefault(KeyOf(id))?[0].Id == id);
        var missing = IdsOfLogs().Where(id => States.GetValueOrDefault(KeyOf(id))?[0].Id != id);
        foreach (var id in superseded.Concat(missing).ToArray())
        {
            Apply(States, new StateEvent(id, SequenceNr: 1, IsSnapshot: true, SerializerId: 0, LostManifest, []));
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
