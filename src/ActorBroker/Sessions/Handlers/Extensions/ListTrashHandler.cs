using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Undo;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Lists the entries of the trash whose topics the client may describe. An empty topic stands for all.</summary>
internal sealed class ListTrashHandler() : RequestHandler<ListTrashRequest>(ApiKey.ListTrash)
{
    protected override void Handle(PendingRequest request, ListTrashRequest body)
    {
        var (node, topic) = (request.Node, body.Topic);
        List<TrashEntryData> entries = [.. TrashContents.Of(node.Metadata, node.Node, node.Storage)
            .Where(entry => (topic.Length == 0 || entry.Topic == topic) && TrashRequests.IsVisible(request, entry.Topic))];
        if (!body.IncludeSizes)
        {
            request.Reply(new ListTrashResponse { Trash = new() { Entries = entries } });
            return;
        }

        var response = new ListTrashResponse();

        // A restore from the trash reads the topic, and one from a backup only writes it.
        var permissions = request.Authentication.Permissions;
        var mayRestore = topic.Length > 0 && (permissions.Allows(AccessOperation.Read, ResourceKind.Topic, topic)
            || permissions.Allows(AccessOperation.Write, ResourceKind.Topic, topic));
        TrashRequests.Operation(request, response, data => response.Trash = data)
            .Send(node.Trash, new MeasureTrash(request.SubRequestId(0), entries, IncludesRoom: mayRestore));
    }
}
