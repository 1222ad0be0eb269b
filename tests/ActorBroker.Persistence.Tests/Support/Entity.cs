using System.Threading.Channels;
using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Persistence.Tests.Support;

internal sealed record Rejected(Exception Cause);

internal sealed record Failed(Exception Cause);

internal sealed record Recovered(long HighestSequenceNr);

/// <summary>A test's handle on one incarnation. An outcome is a sequence number, <see cref="Rejected"/>, <see cref="Failed"/>, or one of
/// Akka's responses.</summary>
internal sealed class Entity(IActorRef actor, ChannelReader<object> outcomes)
{
    /// <summary>The snapshot offer, if any, and the events.</summary>
    public List<object> Replayed { get; } = [];

    public long HighestSequenceNr { get; private set; }

    public Exception? RecoveryFailure { get; private set; }

    public Task<object> NextAsync() => outcomes.ReadAsync().AsTask().WaitAsync(Application.Limit);

    /// <summary>Runs the action inside the actor, and returns the first outcome.</summary>
    public Task<object> DoAsync(Action<EntityActor> action)
    {
        actor.Tell(action);
        return NextAsync();
    }

    /// <summary>Persists the events atomically, and returns the outcome of the last one.</summary>
    public async Task<object> PersistAsync(params object[] events)
    {
        var outcome = await DoAsync(entity => entity.PersistAll(events, entity.Confirm));
        for (var i = 1; i < events.Length && outcome is not Failed; i++) outcome = await NextAsync();
        return outcome;
    }

    public async Task<SnapshotMetadata> SaveAsync(object snapshot) =>
        Assert.IsType<SaveSnapshotSuccess>(await DoAsync(entity => entity.SaveSnapshot(snapshot))).Metadata;

    public async Task DeleteAsync(long toSequenceNr) =>
        Assert.IsType<DeleteMessagesSuccess>(await DoAsync(entity => entity.DeleteMessages(toSequenceNr)));

    public async Task AwaitRecoveryAsync()
    {
        object next;
        while ((next = await NextAsync()) is not (Recovered or Failed)) Replayed.Add(next);
        (HighestSequenceNr, RecoveryFailure) = ((next as Recovered)?.HighestSequenceNr ?? -1, (next as Failed)?.Cause);
    }
}

internal sealed class EntityActor(string id, Recovery recovery, ChannelWriter<object> outcomes, string plugins) : UntypedPersistentActor
{
    public override string PersistenceId => id;

    public override Recovery Recovery => recovery;

    public override void AroundPreStart()
    {
        if (plugins.Length > 0)
        {
            (JournalPluginId, SnapshotPluginId) = ($"akka.persistence.journal.{plugins}", $"akka.persistence.snapshot-store.{plugins}");
        }

        base.AroundPreStart();
    }

    public void Confirm(object _) => outcomes.TryWrite(LastSequenceNr);

    protected override void OnRecover(object message) =>
        outcomes.TryWrite(message is RecoveryCompleted ? new Recovered(LastSequenceNr) : message);

    protected override void OnCommand(object message)
    {
        if (message is Action<EntityActor> action) action(this);
        else outcomes.TryWrite(message);
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => outcomes.TryWrite(new Rejected(cause));

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => outcomes.TryWrite(new Failed(cause));

    protected override void OnRecoveryFailure(Exception reason, object? message = null) => outcomes.TryWrite(new Failed(reason));
}
