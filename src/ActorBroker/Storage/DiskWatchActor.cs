using System.Globalization;
using ActorBroker.History;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Storage.Disposal;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Storage;

/// <summary>Event: the disk has less than this much free space, although the node has destroyed what it may.</summary>
internal sealed record SpaceWanted(long FreeBytes);

/// <summary>Periodically measures the free space of the data disk, and publishes in <see cref="NodeStorage.Space"/> whether producers may
/// write.</summary>
/// <remarks>It also builds the <c>DiskReserve</c> files while there is room, and releases the one for deletions when the disk is
/// full.</remarks>
internal sealed class DiskWatchActor : ReceiveActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly NodeStorage _storage;
    private readonly DiskSpaceSettings _settings;
    private readonly EventRecorder? _events;
    private readonly DiskReserve _forDeletion;
    private readonly DiskReserve _forStartup;
    private readonly Func<RestoreSources?> _restoring;
    private readonly Func<bool> _hasCopies;
    private readonly IActorRef _purger;
    private readonly Action _checkNow;
    private bool _hasReserveFailed;
    private bool _hadCopies;

    /// <param name="restoring">Returns null until the node knows the metadata.</param>
    /// <param name="hasCopies">Whether a reassignment is copying a replica to this node, or is about to remove one from it.</param>
    /// <param name="purger">Gets <see cref="SpaceWanted"/>.</param>
    public DiskWatchActor(
        NodeStorage storage, DiskSpaceSettings settings, EventRecorder? events, Func<RestoreSources?> restoring, Func<bool> hasCopies,
        IActorRef purger)
    {
        (_storage, _settings, _events, _restoring, _hasCopies, _purger) = (storage, settings, events, restoring, hasCopies, purger);
        (_forDeletion, _forStartup) = (DiskReserve.ForDeletion(storage), DiskReserve.ForStartup(storage));
        var self = Self;
        _checkNow = () => self.Tell(new CheckTick(IsPeriodic: false), ActorRefs.NoSender);
        Receive<CheckTick>(tick =>
        {
            Check(mayReserve: tick.IsPeriodic);
            RaiseRestoreAlarms();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _checkNow();
        Timers.StartPeriodicTimer(nameof(CheckTick), new CheckTick(IsPeriodic: true), _settings.CheckInterval);
    }

    private void RaiseRestoreAlarms()
    {
        try
        {
            _storage.Restore.RaiseAlarms();
        }
        catch (LogIOException)
        {
            // The alarm is published, and the next tick stores it.
        }
    }

    private void Check(bool mayReserve)
    {
        long total, free;
        try
        {
            (total, free) = _storage.Files.MeasureDisk(_storage.DataFolder);
        }
        catch (LogIOException)
        {
            return;    // partitions report the error when they write
        }

        var threshold = _settings.MarkOf(total);
        var enough = threshold + (threshold / 4);    // hysteresis prevents flapping
        var marks = _storage.Space.Marks = new DiskMarks(total, _settings.EvictionMarkOf(total));
        if (!AwaitsCancelledCopies(isShort: free < marks.Purge) || free < threshold)
        {
            free = EvictTrash(total, free);
            if (free < marks.Purge) _purger.Tell(new SpaceWanted(marks.Purge));
        }

        free = AdjustReserves(total, free, spare: mayReserve ? free - enough : 0);
        UpdateShortage(total, free, threshold, enough);
        _storage.Space.OnMeasured(free, threshold, _checkNow);
    }

    /// <summary>The metadata leader cancels the copies to a node that is short of space, which frees it without a loss. Their files are
    /// deleted just after their reassignments have ended, so the trash waits for one more check.</summary>
    private bool AwaitsCancelledCopies(bool isShort)
    {
        (var hadCopies, _hadCopies) = (_hadCopies, isShort && _hasCopies());
        return isShort && (hadCopies || _hadCopies);
    }

    /// <returns>The free bytes afterwards.</returns>
    private long EvictTrash(long total, long free)
    {
        // Until the node knows the metadata, any entry may be the source of a restore. It then frees only what it needs to register.
        var restoring = _restoring();
        var wanted = restoring is null ? DiskReserve.SizeFor(_settings.MarkOf(total)) / 2 : _settings.EvictionMarkOf(total);
        try
        {
            if (free < wanted)
            {
                new TrashCollector(_storage, _log, restoring ?? RestoreSources.None).Evict(needsSpace: () => Measure() < wanted);
                return Measure();
            }
        }
        catch (LogIOException cause)
        {
            _log.Warning("Could not free the disk space of the trash, will retry: {0}", cause.Message);
        }

        return free;

        long Measure() => _storage.Files.MeasureDisk(_storage.DataFolder).Usable;
    }

    /// <returns>The free bytes afterwards.</returns>
    private long AdjustReserves(long total, long free, long spare)
    {
        try
        {
            if (_forDeletion.Bytes is var released && free < released / 4)
            {
                _forDeletion.Release();
                _log.Warning("The disk with {0} is full: released its reserve of {1} for deletions", _storage.DataFolder, Size(released));
                return free + released;
            }

            var wanted = _settings.ReserveOf(total);
            var taken = _forDeletion.ResizeTowards(wanted, spare);
            taken += _forStartup.ResizeTowards(wanted, spare - taken);
            _hasReserveFailed &= taken == 0;
            return free - taken;
        }
        catch (LogIOException cause)
        {
            if (!_hasReserveFailed)
            {
                _log.Warning("Could not reserve disk space for deletions and startup, will retry: {0}", cause.Message);
            }

            _hasReserveFailed = true;
            return free;
        }
    }

    private void UpdateShortage(long total, long free, long threshold, long enough)
    {
        var isLowOnSpace = _storage.Space.Shortage is not null;
        if (!isLowOnSpace && free < threshold)
        {
            _storage.Space.Shortage =
                $"the node's disk has less than {Size(threshold)} left, and takes no more records until {Size(enough)} are free";
            _log.Warning(
                "The disk with {0} has {1} left of {2}, and {3} is the minimum (broker.storage.free-bytes-min, free-percent-min): "
                + "producers are refused until {4} are free, and this node's followers fall behind. Consumers are not affected. "
                + "Free disk space, or keep less: `actorbroker doctor` names what takes the most",
                _storage.DataFolder, Size(free), Size(total), Size(threshold), Size(enough));
            RecordEvent("refuses producers", $"its disk has {Size(free)} left, and {Size(threshold)} is the minimum");
        }
        else if (isLowOnSpace && free >= enough)
        {
            _storage.Space.Shortage = null;
            _log.Info("The disk with {0} has {1} left: producers are served again", _storage.DataFolder, Size(free));
            RecordEvent("serves producers again", $"its disk has {Size(free)} left");
        }
    }

    private void RecordEvent(string what, string cause) =>
        _events?.Add(new CausalEvent(EventKinds.Node, $"node {_events.Node} {what}", cause) { Nodes = [_events.Node.Value] });

    private static string Size(long bytes) => bytes >= ByteSizes.GiB
        ? string.Create(CultureInfo.InvariantCulture, $"{(double)bytes / ByteSizes.GiB:0.#} GiB")
        : string.Create(CultureInfo.InvariantCulture, $"{(double)bytes / ByteSizes.MiB:0.#} MiB");

    private sealed record CheckTick(bool IsPeriodic) : IDeadLetterSuppression;
}
