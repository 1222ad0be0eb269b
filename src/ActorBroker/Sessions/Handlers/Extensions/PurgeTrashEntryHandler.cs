using ActorBroker.Controller.Commands;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Undo;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Destroys the data of an entry of the trash. Succeeds too if the entry is gone, as on a retry.</summary>
internal sealed class PurgeTrashEntryHandler() : RequestHandler<PurgeTrashEntryRequest>(ApiKey.PurgeTrashEntry)
{
    protected override void Handle(PendingRequest request, PurgeTrashEntryRequest body)
    {
        var (node, id, response) = (request.Node, request.SubRequestId(0), new PurgeTrashEntryResponse());
        if (TrashRequests.Find(node, body.EntryId, body.Topic) is not { } entry)
        {
            request.Reply(response);
            return;
        }

        Check.That(entry.Topic == body.Topic);
        var purge = TrashRequests.Operation(request, response);
        if (entry.TopicId == Guid.Empty)
        {
            purge.Send(node.Trash, new ServeTrash(id, TrashNames.Purge, entry, Partition: 0, Offset: 0));
        }
        else if (TrashNames.IsHiddenName(entry.EntryId))
        {
            purge.Send(node.Metadata.Controller, new PurgeTopics(id, [entry.TopicId], "an operator has asked for it"));
        }
        else
        {
            purge.Send(node.Metadata.Controller, new ChangeTrash(id, Purged: new([entry.TopicId])));
        }
    }
}
