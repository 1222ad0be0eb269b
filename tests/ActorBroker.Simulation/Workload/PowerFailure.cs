using ActorBroker.Log;
using ActorBroker.Simulation.World;
using ActorBroker.Storage.Disposal;
using ActorBroker.Storage.Sharing;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Workload;

/// <summary>Cuts the power of some nodes just before one of them makes a certain change to its disk.</summary>
/// <remarks>An actor's turn takes no virtual time, so a cut at a chosen time never falls between a write and its flush, or into a
/// node's start.</remarks>
internal sealed class PowerFailure
{
    /// <summary>The work that no message of its own tells, by a name on the stack.</summary>
    private static readonly (string Name, RareState State)[] Callers =
    [
        (nameof(SharedLogEnrollment), RareState.CutInEnrollment), ($"{nameof(LogWriter)}.{nameof(LogWriter.Roll)}", RareState.CutInRoll),
        (nameof(PartitionLog.TruncateTo), RareState.CutInTruncation), (nameof(LogCleaning), RareState.CutInCompaction),
        (nameof(LogCloser), RareState.CutInClose), (nameof(RecordDisposal.RemoveFolder), RareState.CutInRemoval),
    ];

    private readonly TaskCompletionSource _struck = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly VirtualWorld _world;
    private readonly IReadOnlyList<Node> _victims;
    private readonly Action<Node> _cut;
    private int _changesLeft;

    /// <param name="changes">How many still succeed, on all victims together.</param>
    /// <param name="cut">Cuts a victim's power.</param>
    public PowerFailure(VirtualWorld world, IReadOnlyList<Node> victims, int changes, Action<Node> cut)
    {
        (_world, _victims, _changesLeft, _cut) = (world, victims, changes, cut);
        foreach (var node in victims) node.Disk.Calling += OnCall;
    }

    /// <summary>Selects the paths whose changes count.</summary>
    public Predicate<string> Counts { get; init; } = _ => true;

    /// <summary>Whether its change has come, which may be a moment before <see cref="Struck"/>.</summary>
    public bool IsDue => _changesLeft < 0;

    public Task Struck => _struck.Task;

    public static CrashKind AnyKind(Random random) =>
        (CrashKind)random.Next((int)CrashKind.LoseUnflushed, (int)CrashKind.LoseSectors + 1);

    /// <summary>Cuts the power now, unless that has happened.</summary>
    public void Strike()
    {
        if (!_struck.TrySetResult()) return;
        foreach (var node in _victims)
        {
            node.Disk.Calling -= OnCall;
            _cut(node);
        }
    }

    private static IEnumerable<RareState> CurrentWork()
    {
        var stack = Environment.StackTrace;
        var states = Callers.Where(each => stack.Contains(each.Name, StringComparison.Ordinal)).Select(each => each.State);
        return Machine.CurrentMessage switch
        {
            FlushesWait => [RareState.CutInSharedFlush],
            SharedLogJob.Reclaiming { WipeFrom: null } => [RareState.CutInReclaiming],
            SharedLogJob.Reclaiming => [RareState.CutInWiping],
            SharedLogJob.Creation => [RareState.CutInCreation],
            SharedLogJob.Retirement => [RareState.CutInRetirement],
            _ => states,
        };
    }

    private void OnCall(DiskOperation call, string path)
    {
        // Steps change the files of stopped nodes.
        var isChange = call is not (DiskOperation.Open or DiskOperation.Read) && _victims.Any(node => node.Machine is not null);
        if (!isChange || !Counts(path) || _changesLeft-- != 0) return;
        _world.AddTrace("fault", "the power fails", $"before {call} {path}");
        foreach (var work in CurrentWork()) _world.Coverage.Reach(work);

        // The caller is in the middle of its turn, which must have no further effect.
        foreach (var node in _victims)
        {
            node.Machine?.Stop();
            node.Disk.FailAfter(0);
            node.Disk.DropsPagesOfFailedFlush = false;    // a flush that never begins is not one that the disk has failed
        }

        _world.After(TimeSpan.Zero, null, Strike);
    }
}
