using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Text.Json;
using ActorBroker.Log;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ActorBroker.Replication;

/// <summary>The Akka.Persistence journal for the node's hard states, backed by <see cref="HardStates"/>. An event is durable before it is
/// acknowledged, and queued events share one write and flush.</summary>
/// <remarks>It does its I/O inline, on a dedicated dispatcher. The base class calls from any thread, so calls become messages to this
/// actor. A failure affects only the waiting callers: the circuit breaker never opens, see reference.conf.</remarks>
internal sealed class StateJournal : AsyncWriteJournal
{
    private readonly NodeStorage _storage = NodeStorage.Of(Context.System);
    private readonly Akka.Serialization.Serialization _serialization = Context.System.Serialization;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _self = Context.Self;
    private readonly List<WriteEvents> _pendingWrites = [];
    private HardStates? _states;

    public override async Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        var events = await FindAsync(persistenceId).ConfigureAwait(false);
        foreach (var each in events.Where(each => fromSequenceNr <= each.SequenceNr && each.SequenceNr <= toSequenceNr)
            .Take((int)Math.Min(max, int.MaxValue)))
        {
            recoveryCallback(new Persistent(Read(each), each.SequenceNr, persistenceId, each.Manifest, false, ActorRefs.NoSender, ""));
        }
    }

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        var events = await FindAsync(persistenceId).ConfigureAwait(false);
        return events.Count > 0 ? events[^1].SequenceNr : 0;
    }

    protected override async Task<IImmutableList<Exception>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var writes = messages.ToArray();
        var events = writes.SelectMany(write => (IEnumerable<IPersistentRepresentation>)write.Payload).Select(EventOf).ToArray();
        var write = new WriteEvents(events, NewResponse<bool>());
        _self.Tell(write);
        try
        {
            await write.Done.Task.ConfigureAwait(false);
            return null!;    // all were accepted
        }
        catch (LogIOException cause) when (NodeStorage.PartitionOf(events[0].Id) is not null)
        {
            // Rejects the write, because a journal failure would stop the partition's actor. That actor must live on to retry, and to
            // delete its data on request.
            return ImmutableList.CreateRange(writes.Select(Exception (_) => cause));
        }
    }

    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        throw new NotSupportedException(
            $"{persistenceId}: hard state events cannot be deleted; a newer {nameof(IWholeState)} supersedes them");

    protected override bool ReceivePluginInternal(object message)
    {
        try
        {
            return Handle(message);
        }
        catch (Exception cause)
        {
            // Akka would restart the journal, and the writers would wait forever for the lost responses.
            NodeFailure.Of(Context.System).StopNode(_self, cause);
            return true;
        }
    }

    private bool Handle(object message)
    {
        switch (message)
        {
            case WriteEvents write:
                _pendingWrites.Add(write);
                if (_pendingWrites.Count == 1)
                {
                    _self.Tell(WriteTick.Instance);    // queued behind the writes that are already in the mailbox
                }

                return true;
            case WritePassivatedStates write:
                Sender.Tell(new PassivatedStatesWritten(write, TryWrite(write)));
                return true;
            case ReadPassivatedStates read:
                _self.Forward(new ReadTick(read));    // lets earlier writes queue their WriteEvents first
                return true;
            case ReadTick tick:
                Sender.Tell(TryRead(tick.Command));
                return true;
            case ScrubHardStates:
                Sender.Tell(Scrub());
                return true;
            case WriteTick:
                WritePending();
                return true;
            case FindEvents find:
                if (_pendingWrites.Exists(write => write.Events[0].Id == find.Id))
                {
                    WritePending();
                }

                Respond(find.Found, states => states.Find(find.Id));
                return true;
            default:
                return false;
        }
    }

    protected override void PostStop()
    {
        WritePending();
        try
        {
            _states?.Close();
        }
        catch (LogIOException cause)
        {
            OnCompactionFailed(cause);
        }

        _states?.Dispose();
        base.PostStop();
    }

    private void OnCompactionFailed(LogIOException cause) =>
        _log.Warning("Could not compact the Raft state file; no state was lost: {0}", cause.Message);

    private void WritePending()
    {
        if (_pendingWrites.Count == 0)
        {
            return;
        }

        var done = NewResponse<bool>();
        Respond(done, states =>
        {
            states.Write([.. _pendingWrites.SelectMany(write => write.Events)]);
            return true;
        });
        foreach (var write in _pendingWrites)
        {
            if (done.Task.Exception is { } failure)
            {
                write.Done.SetException(failure.InnerExceptions);
            }
            else
            {
                write.Done.SetResult(true);
            }
        }

        _pendingWrites.Clear();
    }

    private LogIOException? TryWrite(WritePassivatedStates write)
    {
        WritePending();    // pending writes may be from an earlier owner of the same folder
        try
        {
            (_states ??= Open()).WritePassivated(write.States);
            return null;
        }
        catch (LogIOException cause)
        {
            return cause;
        }
    }

    private PassivatedStatesRead TryRead(ReadPassivatedStates read)
    {
        WritePending();
        try
        {
            return new(read, (_states ??= Open()).Passivated(), Failure: null);
        }
        catch (LogIOException cause)
        {
            return new(read, States: null, cause);
        }
    }

    /// <summary>A disk error fails only this call; the next call tries again.</summary>
    private void Respond<T>(TaskCompletionSource<T> response, Func<HardStates, T> operation)
    {
        try
        {
            response.SetResult(operation(_states ??= Open()));
        }
        catch (LogIOException cause)
        {
            response.SetException(cause);
        }
    }

    private HardStates Open()
    {
        var states = HardStates.Open(_storage);
        states.CompactionFailed = OnCompactionFailed;
        try
        {
            states.Repair();
        }
        catch (LogIOException cause)
        {
            OnCompactionFailed(cause);    // the next write tries again
        }

        Report(states.Damage, "the other copy");
        return states;
    }

    private HardStatesScrubbed Scrub()
    {
        try
        {
            var damage = (_states ??= Open()).Scrub();
            Report(damage, "this node's memory");
            return new HardStatesScrubbed(_states.SizeInBytes, damage is not null);
        }
        catch (LogIOException cause)
        {
            _log.Warning("Could not verify the Raft state file: {0}", cause.Message);
            return new HardStatesScrubbed(0, IsDamaged: true);
        }
    }

    private void Report(HardStatesDamage? found, string source)
    {
        if (found is null)
        {
            return;
        }

        var damage = new MetadataDamage(_storage.Damage, found.Path, found.DamagedAt, "a stored term or vote is missing or invalid");
        damage.Found();
        if (found.LostStates == 0)
        {
            _log.Warning("{0}. Both copies were rewritten from {1}", damage, source);
            damage.Repaired(source);
        }
        else
        {
            _log.Error(
                "{0}, in both copies. {1} replicas cannot vote, and are rebuilt from the other nodes where a majority remains. A partition "
                + "without one stays offline until `actorbroker topics elect TOPIC --accept-loss`", damage, found.LostStates);
        }
    }

    private Task<IReadOnlyList<StateEvent>> FindAsync(string persistenceId)
    {
        var find = new FindEvents(persistenceId, NewResponse<IReadOnlyList<StateEvent>>());
        _self.Tell(find);
        return find.Found.Task;
    }

    private StateEvent EventOf(IPersistentRepresentation message)
    {
        var serializer = _serialization.FindSerializerFor(message.Payload);
        return new StateEvent(
            message.PersistenceId,
            message.SequenceNr,
            message.Payload is IWholeState,
            serializer.Identifier,
            Akka.Serialization.Serialization.ManifestFor(serializer, message.Payload),
            serializer.ToBinary(message.Payload));
    }

    /// <exception cref="LogCorruptException">The event's checksum is valid, but its payload does not match its manifest.</exception>
    private object Read(StateEvent read)
    {
        try
        {
            return read.Manifest switch
            {
                PassivatedState.Manifest => new PassivatedState(read.Payload),
                StoredHardStates.LostManifest => ReplicaState.Lost,
                _ => _serialization.Deserialize(read.Payload, read.SerializerId, read.Manifest),
            };
        }
        catch (Exception cause) when (cause is JsonException or SerializationException or ArgumentException or NotSupportedException)
        {
            throw new LogCorruptException(
                HardStates.PathIn(_storage), read.Position,
                $"'{read.Manifest}' number {read.SequenceNr} of {read.Id} cannot be read: {cause.Message}");
        }
    }

    private static TaskCompletionSource<T> NewResponse<T>() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private sealed record WriteEvents(StateEvent[] Events, TaskCompletionSource<bool> Done);

    private sealed record FindEvents(string Id, TaskCompletionSource<IReadOnlyList<StateEvent>> Found);

    private sealed record ReadTick(ReadPassivatedStates Command);

    private sealed record WriteTick
    {
        public static readonly WriteTick Instance = new();
    }
}
