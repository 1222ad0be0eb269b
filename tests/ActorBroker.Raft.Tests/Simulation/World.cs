using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorBroker.Raft.Tests.Simulation;

/// <summary>A lie told by the simulated disk, to see that the checker notices.</summary>
public enum HarnessFault
{
    None,

    /// <summary>Half of what must be persisted is not.</summary>
    PersistsNothing,

    /// <summary>A crash forgets for whom the replica voted.</summary>
    ForgetsVote,

    /// <summary>A crash takes records that were reported as durable.</summary>
    FlushesNothing,

    /// <summary>A crash forgets the control entries of the hard state.</summary>
    ForgetsControlEntries,
}

/// <summary>Where leaders put their control entries.</summary>
public enum ControlStorage
{
    Log,
    HardState,

    /// <summary>Each replica switches from the log to the hard state at a time of its own.</summary>
    Upgrading,
}

/// <summary>What surrounds the replicas of a group: network, time, and chance.</summary>
internal abstract class World
{
    private long _lastValue;

    public RaftOptions Options { get; protected set; } = new();

    public HarnessFault HarnessFault { get; init; }

    public bool IsTracing { get; init; }

    public Checker Checker { get; } = new();

    public IReadOnlyList<SimNode> Nodes { get; protected init; } = [];

    public long Steps { get; private set; }

    /// <summary>How often what happened.</summary>
    public Dictionary<string, long> Counts { get; } = [];

    /// <summary>Chance, for the disk.</summary>
    public abstract Random Random { get; }

    /// <summary>What is appended is durable before anything else happens.</summary>
    public abstract bool FlushesAtOnce { get; }

    /// <summary>Records count as durable as soon as they are written, and only a power cut can take them before the disk has them.</summary>
    public abstract bool AcknowledgesUnflushed { get; }

    /// <summary>Records that a read for a follower returns at most.</summary>
    public abstract int ReadMax { get; }

    public abstract bool ReadsLater { get; }

    /// <summary>Whether a follower deletes what its leader deleted.</summary>
    public abstract bool FollowsLogStart { get; }

    /// <summary>Whether what stands for the missing records cannot be had.</summary>
    public abstract bool FailsToStartOver { get; }

    /// <summary>Nothing bad happens any more.</summary>
    public abstract bool IsCalm { get; }

    /// <summary>Whether nodes' clocks keep step, as leases need it.</summary>
    public abstract bool HasSteadyClocks { get; }

    /// <summary>Whether a node dies between this effect and the next.</summary>
    public abstract bool DiesNow();

    /// <summary>Whether a node dies right after a write, when only one of its log and its hard state has changed.</summary>
    public virtual bool DiesBetweenStores() => false;

    /// <summary>See <see cref="RaftCore.StoresControlInHardState"/>.</summary>
    public virtual bool StoresControlInHardState(ReplicaId replica) => false;

    /// <summary>Where a replica's election timeouts come from.</summary>
    public abstract Random ChanceOf(ReplicaId replica);

    public abstract void Send(RaftMessage message, SimEntry[] entries);

    /// <summary>Something under way inside a node, which its end ends.</summary>
    public abstract void After(int moments, SimNode node, Action<SimNode> action);

    /// <summary>What some log no longer has at its start is on the disk wherever it still is: deletion comes long after a write.</summary>
    public long DeletedEnd { get; private set; }

    /// <summary>Whether no power cut can have taken what a node has before an offset, so that it may be deleted: that comes long after a write.</summary>
    public bool IsSettled(SimNode at, long end) => end <= Checker.CommittedEnd && at.Log.ChainBefore(end) == Checker.CommittedChainBefore(end)
        && Nodes.All(node => !node.MayLackTail || node.Log.End >= end);

    public void Deletes(long end)
    {
        DeletedEnd = Math.Max(DeletedEnd, end);
        foreach (var node in Nodes)
        {
            node.Log.SecureTo(Math.Min(DeletedEnd, node.Log.End));
        }
    }

    public SimNode? Find(ReplicaId id) => Nodes.FirstOrDefault(node => node.Id == id);

    public void CountStep() => Steps++;

    public void Count(string what) => CollectionsMarshal.GetValueRefOrAddDefault(Counts, what, out _)++;

    public long NextValue() => ++_lastValue;

    public void Trace([InterpolatedStringHandlerArgument("")] TraceHandler text)
    {
        if (IsTracing) Note(text.ToText());
    }

    /// <summary>Keeps a line of the trace.</summary>
    protected abstract void Note(string line);
}

/// <summary>Makes no text while nobody traces.</summary>
[InterpolatedStringHandler]
internal ref struct TraceHandler
{
    private DefaultInterpolatedStringHandler _inner;
    private readonly bool _isOn;

    public TraceHandler(int literalLength, int formattedCount, World world, out bool isOn)
    {
        isOn = _isOn = world.IsTracing;
        _inner = isOn ? new DefaultInterpolatedStringHandler(literalLength, formattedCount) : default;
    }

    public void AppendLiteral(string text) => _inner.AppendLiteral(text);

    public void AppendFormatted<T>(T value) => _inner.AppendFormatted(value);

    public string ToText() => _isOn ? _inner.ToStringAndClear() : "";
}
