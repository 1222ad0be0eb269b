using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Persistence.Import;

internal sealed record Replay(List<IPersistentRepresentation> Events, long HighestSequenceNr);

/// <summary>Receives one replay from a journal, in place of a persistent actor.</summary>
internal sealed class ReplayActor(TaskCompletionSource<Replay> done) : UntypedActor
{
    private readonly List<IPersistentRepresentation> _events = [];

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplayedMessage replayed:
                _events.Add(replayed.Persistent);
                break;
            case RecoverySuccess success:
                done.TrySetResult(new Replay(_events, success.HighestSequenceNr));
                break;
            case ReplayMessagesFailure failure:
                done.TrySetException(failure.Cause);
                break;
        }
    }

    protected override void PostStop() => done.TrySetCanceled();
}
