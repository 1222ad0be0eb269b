using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.States;
using Akka.Actor;

namespace ActorBroker.Partitions.Keys;

/// <summary>Erases in a partition without a key index. It has no versions to preserve, so it need not wait for open transactions: their
/// records so far are erased like any other.</summary>
/// <remarks>Owner: <see cref="LeaderState"/>.</remarks>
internal sealed class UnindexedEraser(IPartitionView actor, LeaderState leader)
{
    private readonly Queue<(Offset End, IActorRef Client, KeysErased Reply)> _uncommitted = new();
    private readonly IActorRef _self = actor.ActorContext.Self;

    public int Count => _uncommitted.Count;

    private PartitionLog Log => leader.Replica.Log;

    public void OnErase(EraseKeys command, IActorRef client)
    {
        leader.WriteStagedBatches();
        var draft = new ErasureDraft(actor, leader);

        // A command for some versions was sent before the index was turned off.
        if (!leader.CanCarryVersions || command.ThroughVersion < long.MaxValue)
        {
            Refuse(client, command.Id, FetchError.NotLeader);
        }
        else if (Count >= actor.PartitionContext.Settings.ParkedFetchesMax)
        {
            Refuse(client, command.Id, FetchError.Overloaded);
        }
        else if (draft.WhyNot(command) is { } refusal)
        {
            client.Tell(refusal, _self);
        }
        else
        {
            foreach (var key in command.Keys.Distinct()) draft.Add(key, version: 0, Log.StagedEnd.Value, erasedVersion: 0);
            var batch = draft.Append(command, CarriedRange.OfUnindexedErasure);
            _uncommitted.Enqueue((Log.StagedEnd, client, new(command.Id, batch, [.. command.Keys.Select(_ => KeyNames.UnknownVersion)])));
            ReplyToCommitted();
        }
    }

    public void ReplyToCommitted()
    {
        while (_uncommitted.TryPeek(out var next) && next.End <= Log.Offsets.HighWatermark)
        {
            next.Client.Tell(_uncommitted.Dequeue().Reply, _self);
        }
    }

    public void RefuseAll()
    {
        while (_uncommitted.TryDequeue(out var next)) Refuse(next.Client, next.Reply.Id, FetchError.NotLeader);
    }

    private void Refuse(IActorRef client, RequestId id, FetchError error) =>
        client.Tell(new FetchRefused(id, error, Offset.None, Offset.None), _self);
}
